#!/bin/bash
# compare.sh PROVENDER...: the same jobs with one or more builds of provender and with every other tool on PATH.
#
# The other tools are terraform, tofu, provider-mirror and tfupdate, each in its fastest way. Prints the
# median time with its range, CPU time and peak memory for each job and tool, and how provender compares with the fastest other tool and
# with its first build. Beside most jobs, it prints the floor: the time of the work that no tool can avoid, if
# `cargo build --example floor` has put that program beside the first build. Absolute times mean nothing on a shared machine; the ratios do.
#
# ROUNDS (3) is how often each job runs, and EXTRA_ROUNDS (0) how many more times the chart's jobs do. JOBS and TOOLS are
# patterns that select jobs and other tools, such as JOBS='mirror*', TOOLS='tofu|floor' or TOOLS=none. ROOTS (200) is the
# number of root modules in the large repository.
# The registry of SPEC (compare/spec.json, 1 GiB) is built once in WORKDIR, by default a temporary directory.
# RESULTS names a file that keeps each measurement, for `compare/update_docs.py`.
# The jobs run over a simulated line on loopback, with 25 ms and MBIT (1000) Mbit/s for all connections together.
# Needs terraform, git, curl, nginx, openssl, gpg, zstd and python3 (3.11). Without terragrunt, its job is left out.
set -eu
here=$(cd "$(dirname "$0")" && pwd)/compare
[ $# -ge 1 ] || { sed -n '2,/^set/{/^#/s/^# \?//p}' "$0" >&2; exit 2; }

latency=25 mbit=${MBIT:-1000} rounds=${ROUNDS:-3}
chart_rounds=$((rounds + ${EXTRA_ROUNDS:-0}))

servers=() own=''
if [ -n "${WORKDIR:-}" ]; then mkdir -p "$WORKDIR"; dir=$(realpath "$WORKDIR"); else dir=$(mktemp -d); own=$dir; fi
chmod 755 "$dir" # The web server's worker may be another user.
reg=$dir/registry run=$dir/run
rm -rf "$run"
mkdir -p "$run/bin" "$run/roots"
results=$(realpath "${RESULTS:-$run/results}")
stop() {
  [ ! -f "$reg/nginx.pid" ] || "$here/nginx.sh" stop "$reg"
  [ ${#servers[@]} -eq 0 ] || kill "${servers[@]}"
  cd /
  rm -rf "${own:-$run}"
}
trap stop EXIT
trap 'exit 130' INT TERM

# matches NAME PATTERN: an empty pattern matches every name.
matches() { [[ $1 == @(${2:-*}) ]]; }

tools=() builds=0
for tool in terraform tofu provider-mirror tfupdate; do
  if matches "$tool" "${TOOLS:-}" && command -v "$tool" >/dev/null; then tools+=("$tool"); fi
done
floor=$(dirname "$(realpath "$1")")/examples/floor
if matches floor "${TOOLS:-}" && [ -x "$floor" ]; then tools+=(floor); fi
for build; do
  tool=provender$((++builds))
  ln -s "$(realpath "$build")" "$run/bin/$tool"
  tools+=("$tool")
done
PATH=$run/bin:$PATH

init_tool=terraform
! command -v tofu >/dev/null || init_tool=tofu

spec=${SPEC:-$here/spec.json}
if [ ! -f "$reg/complete" ] || ! cmp -s "$spec" "$reg/spec.json"; then
  echo "building the registry, which takes minutes" >&2
  rm -rf "$reg"
  python3 "$here/mkregistry.py" "$reg" "$spec"
  cp "$spec" "$reg/spec.json"
fi
registry_port=$("$here/nginx.sh" start "$reg")

# delay PORT FILE: starts the line to PORT, and writes its own port to FILE. No job uses both the registry and git.
delay() {
  python3 "$here/delay.py" "$1" "$latency" "$2" "$mbit" &
  servers+=($!)
  until [ -f "$2" ]; do kill -0 $!; sleep 0.05; done
}
delay "$registry_port" "$run/port"
host=localhost:$(cat "$run/port")

git_port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
mkdir "$run/repositories"
"$(git --exec-path)/git-daemon" --listen=127.0.0.1 --port="$git_port" --base-path="$run/repositories" --export-all \
  --max-connections=0 &
servers+=($!)
delay "$git_port" "$run/git-port"

platforms=(linux_amd64 linux_arm64 darwin_arm64 windows_amd64)

# root DIR HOST TYPE=VERSION...: a root module that requires these providers, and a manifest for provider-mirror.
root() {
  local dir=$run/roots/$1 on=$2 provider
  shift 2
  mkdir -p "$dir"
  printf 'terraform {\n  required_providers {\n' >"$dir/main.tf"
  printf 'defaults: {engines: [terraform], platforms: [%s]}\nproviders:\n' "$(IFS=,; echo "${platforms[*]}")" >"$dir/mirror.yaml"
  for provider; do
    set -- "${provider%=*}" "$on/acme/${provider%=*}" "${provider#*=}"
    printf '    %s = { source = "%s", version = "%s" }\n' "$@" >>"$dir/main.tf"
    # provider-mirror knows no `host` blocks.
    printf -- '- {source: "%s", versions: ["%s"]}\n' "${2/registry.opentofu.org/$host}" "$3" >>"$dir/mirror.yaml"
    echo "$reg/www/files/acme/$1/$3" >>"$dir/releases"
  done
  printf '  }\n}\n' >>"$dir/main.tf"
}
usual=(small=1.1.0 medium=2.0.0 large=5.0.0)
mapfile -t equal < <(seq -f 'equal%02g=1.0.0' 24)
root usual "$host" "${usual[@]}"
root usual-opentofu registry.opentofu.org "${usual[@]}"
root equal "$host" "${equal[@]}"
root huge "$host" huge=1.0.0
for number in $(seq 8); do
  root "units/$number" "$host" small=1.1.0 medium=2.0.0
  root "empty/$number" "$host"
  touch "$run/roots/"{units,empty}"/$number/terragrunt.hcl"
done
git_url=git://127.0.0.1:$(cat "$run/git-port")
python3 "$here/mkmodules.py" "$run/repositories" "$git_url" "$run/roots"
large_roots=${ROOTS:-200}
python3 "$here/mkmonorepo.py" "$run/large" "$large_roots" "$reg/www" "$host"

unset SSL_CERT_DIR
export SSL_CERT_FILE=$reg/ca.pem CHECKPOINT_DISABLE=1 TF_CLI_CONFIG_FILE=$run/cli.tfrc TFREGISTRY_BASE_URL=https://$host
printf 'host "registry.opentofu.org" {\n  services = { "providers.v1" = "https://%s/with-h1/" }\n}\n' "$host" >"$TF_CLI_CONFIG_FILE"

# Every run gets a new directory, because some file systems are slow for a minute where thousands of files were deleted.
clean() {
  cd "$run"
  rm -rf work.*
  cd "$(mktemp -d work.XXXXXX)"
  cp -r ../roots/. .
  mkdir -p home/cache
  export HOME=$PWD/home PROVENDER_CACHE_DIR=$PWD/home/cache
  case $tool in
  terraform | tofu) export TF_PLUGIN_CACHE_DIR=$HOME/cache ;;
  *) unset TF_PLUGIN_CACHE_DIR ;;
  esac
}

# measure NAME COMMAND...
measure() { python3 "$here/measure.py" "$results" "$1" "$tool" "${@:2}"; }

# check_out SOURCE: enters a new copy of SOURCE that has the lock files of the current directory. The caches stay.
check_out() {
  local checkout
  checkout=$(mktemp -d "$run/work.XXXXXX")
  cp -r "$1/." "$checkout"
  find . -type d -name '.?*' -prune -o -name '.*.lock.hcl' -exec cp --parents -t "$checkout" {} +
  cd "$checkout"
}

# Saves the cache as the CI guide does, and records the size.
save_cache() {
  if matches "$tool" 'provender*'; then "$tool" cache gc --unused-for 2h --max-size 2GiB --quiet; fi
  tar -I 'zstd -T0' -cf "$HOME/saved.tar.zst" -C "$HOME" cache
  printf 'saved cache\t%s\t%s\n' "$tool" "$(stat -c %s "$HOME/saved.tar.zst")" >>"$results"
}

# Enters a fresh checkout, and replaces the cache with the saved one.
restore_cache() {
  check_out "$run/roots"
  rm -rf "$HOME/cache"
  tar -I zstd -xf "$HOME/saved.tar.zst" -C "$HOME"
}

# run COMMAND...: measures it with empty caches, then in each state of "$again".
run() {
  local state
  clean
  measure "$job" "$@"

  for state in $again; do
    case $state in
    same) KEEP_INSTALLED=1 measure "$job, nothing to do" "$@" ;;
    fresh)
      check_out "$run/roots"
      measure "$job, fresh checkout, warm cache" "$@"
      ;;
    esac
  done
}

# run_floor ROOT PLATFORM OPTION...: measures the floor for the archives of a root module. PLATFORM is a pattern.
run_floor() {
  local archives=() release
  # shellcheck disable=SC2206
  while read -r release; do archives+=("$release"/*_$2.zip); done <"$run/roots/$1/releases"
  again='' run "$floor" "${@:3}" "${archives[@]}"
}

# download_command ROOT: prints a command that makes the four requests that lead to a provider, one after another, and then
# downloads the archives of the root module at once. It keeps nothing.
download_command() {
  local curl="curl --fail --silent --cacert $reg/ca.pem" small=acme/small/1.1.0 archives=() release
  while read -r release; do archives+=("$release"/*_linux_amd64.zip); done <"$run/roots/$1/releases"

  printf '%s ' "$curl" "https://$host/"{.well-known/terraform.json,v1/providers/{acme/small/versions,$small/download/linux/amd64}}
  printf '%s ' "https://$host/files/$small/terraform-provider-small_1.1.0_SHA256SUMS" "&& $curl --http1.1 --parallel --parallel-immediate"
  printf -- '-o /dev/null %s ' "${archives[@]/#"$reg/www"/https://$host}"
}

# What follows measures "$tool", unless it cannot do the job.
install() {
  case $tool in
  terraform | tofu) run "$tool" -chdir="$1" init -input=false ;;
  provender*) run "$tool" -C "$1" install ;;
  floor) run_floor "$1" linux_amd64 ;;
  esac
}

# What users wait for: the tool can plan afterwards.
init() {
  local command recipe
  case $tool in
  terraform | tofu)
    command="$tool -chdir=$1 init -input=false"
    recipe=$command
    ;;
  provender*)
    command="$tool exec -- $init_tool -chdir=$1 init -input=false"
    recipe="$tool --tool $init_tool -C $1 install --locked && $command"
    ;;
  floor)
    again='' run sh -c "$(download_command "$1") && $init_tool -chdir=empty/1 init -input=false"
    return
    ;;
  *) return ;;
  esac
  run sh -c "$command"

  save_cache
  restore_cache
  measure "$job, restored cache" sh -c "$command"
  restore_cache
  measure "$job, restored cache, CI recipe" sh -c "$recipe"
}

# The same for Terraform's users, if `init` above has run OpenTofu. The current Terraform must check its providers itself.
init_terraform() {
  if [ "$init_tool" = tofu ] && matches "$tool" 'terraform|provender*'; then init_tool=terraform init "$1"; fi
}

# The other tools use Terragrunt's provider cache, which replaces their plugin cache.
init_units() {
  local all=(terragrunt run --all --non-interactive --working-dir units)
  command -v terragrunt >/dev/null || return 0

  case $tool in
  terraform | tofu)
    run env -u TF_PLUGIN_CACHE_DIR -u XDG_CACHE_HOME TG_TF_PATH="$tool" \
      "${all[@]}" --provider-cache --provider-cache-registry-names "$host" -- init
    ;;
  provender*) run env -u XDG_CACHE_HOME TG_TF_PATH="$init_tool" "$tool" exec -- "${all[@]}" -- init ;;
  floor)
    local command="env -u XDG_CACHE_HOME TG_TF_PATH=$init_tool ${all[*]/%units/empty} -- init"
    again='' run sh -c "$(download_command units/1) && $command"
    check_out "$run/roots"
    measure "$job, fresh checkout, warm cache" sh -c "$command"
    ;;
  esac
}

install_monorepo() {
  case $tool in
  terraform | tofu) run sh -c "ls -d monorepo/* | xargs -P 8 -I ROOT $tool -chdir=ROOT get" ;;
  provender*) run "$tool" -C monorepo install --recursive --modules-only ;;
  esac
}

# Only the fresh checkout is measured. Before that, each tool writes its lock files and fills its cache.
install_large() {
  local roots=terraform/environments root
  matches "$tool" 'terraform|tofu|provender*' || return 0
  clean
  check_out "$run/large"

  case $tool in
  provender*)
    "$tool" lock --recursive --quiet
    "$tool" -C $roots/root0 install --locked --quiet
    check_out "$run/large"
    measure "$job" "$tool" install --recursive --locked
    ;;
  *)
    # All root modules have the same providers, and the tools have no cache for modules.
    "$tool" -chdir=$roots/root0 init -input=false -backend=false >/dev/null
    for root in "$roots"/root[1-9]*; do cp $roots/root0/.terraform.lock.hcl "$root"; done
    check_out "$run/large"
    measure "$job" sh -c "ls -d $roots/* | xargs -P 8 -I ROOT $tool -chdir=ROOT init -input=false -backend=false"
    ;;
  esac
}

install_modules() {
  case $tool in
  terraform | tofu) run "$tool" -chdir="$1" get ;;
  provender*) run "$tool" -C "$1" install --modules-only ;;
  floor)
    local copy="$floor --copies 60 \$HOME/clone $1/.terraform/modules"
    again='' run sh -c "git clone --quiet --depth=1 --branch=v1.0.0 $git_url/r0 \$HOME/clone && $copy"
    check_out "$run/roots"
    measure "$job, fresh checkout, warm cache" sh -c "$copy & git ls-remote $git_url/r0 && wait \$!"
    ;;
  esac
}

mirror() {
  case $tool in
  terraform | tofu) run "$tool" -chdir="$1" providers mirror "${platforms[@]/#/-platform=}" ../mirror ;;
  provider-mirror) run provider-mirror build --manifest "$1/mirror.yaml" --output mirror ;;
  provender*) run "$tool" mirror --root "$1" "${platforms[@]/#/--platform=}" --to mirror ;;
  floor) run_floor "$1" '*' "${@:2}" ;;
  esac
}

# Compares only builds of provender. It bypasses the line, whose latency would hide their differences.
mirror_many() {
  case $tool in
  provender*) run "$tool" mirror "localhost:$registry_port/acme/many" --all-versions --platform all --to mirror --dry-run ;;
  esac
}

lock() {
  case $tool in
  terraform | tofu) run "$tool" -chdir=usual providers lock "${platforms[@]/#/-platform=}" ;;
  tfupdate) run sh -c 'touch usual/.terraform.lock.hcl; tfupdate lock "$@" usual' sh "${platforms[@]/#/--platform=}" ;;
  provender*) run "$tool" -C usual lock "${platforms[@]/#/--platform=}" ;;
  floor) run_floor usual '*' ;;
  esac
}

# job NAME AGAIN FUNCTION ARGUMENT...: does a job with each tool. AGAIN lists further runs: `same` in the same directory,
# `fresh` in a fresh checkout.
job() {
  job=$1 again=$2
  matches "$job" "${JOBS:-}" || return 0
  for tool in "${tools[@]}"; do "${@:3}"; done
}

# Prints the machine and the other tools, as comments for the results.
describe_setup() {
  local processor sha=without peers='' version
  processor=$(LC_ALL=C lscpu | sed -n 's/^Model name: *//p' | head -n 1)
  if grep -qwE 'sha_ni|sha2' /proc/cpuinfo; then sha=with; fi
  echo "# Processor: $processor, $(nproc) cores, $sha SHA instructions"
  echo "# Line: $latency ms, $mbit Mbit/s for all connections together; rounds: $chart_rounds for the chart, $rounds for other jobs"

  for tool in "${tools[@]}" terragrunt; do
    if matches "$tool" 'floor|provender*' || ! command -v "$tool" >/dev/null; then continue; fi
    version=$("$tool" --version 2>&1 | grep -oE '[0-9]+(\.[0-9]+)+' | head -n 1)
    peers+="${peers:+, }$tool${version:+ $version}"
  done
  echo "# Other tools: ${peers:-none}; for init, provender runs $init_tool unless the job says otherwise"
}

describe_setup >"$results"
for _ in $(seq "$chart_rounds"); do
  job "until init is done, 3 providers" "fresh" init usual
  job "until init is done with terraform" "fresh" init_terraform usual
  job "get modules, 32 root modules" "" install_monorepo
  job "lock, 4 platforms" "" lock
  job "mirror, 4 platforms" "same" mirror usual
done
for _ in $(seq "$rounds"); do
  job "Terragrunt init, 8 units" "fresh" init_units
  job "mirror, 4 platforms, registry states h1" "" mirror usual-opentofu --digests
  job "mirror --dry-run, 10,000 packages" "" mirror_many
  job "get modules, 60 calls" "same fresh" install_modules modules
  job "install, 24 providers" "same fresh" install equal
  job "install, 1 GiB" "" install huge
  job "install, $large_roots root modules, fresh checkout, warm cache" "" install_large
done
python3 "$here/table.py" "$results"
