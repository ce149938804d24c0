#!/bin/bash
# compare.sh PROVENDER...: the same jobs with one or more builds of provender and with every other tool on PATH.
#
# The other tools are terraform, tofu, terragrunt, provider-mirror and tfupdate, each in its fastest way. Prints the
# median time, CPU time and peak memory for each job and tool, and how provender compares with the fastest other tool and
# with its first build. Beside each cold job, it prints the floor: the time of inflate and SHA-256 alone on all cores, if
# `cargo build --example floor` has put that program beside the first build. Absolute times mean nothing on a shared machine; the ratios do.
#
# ROUNDS (3) is how often each job runs, and JOBS a pattern of job names. The registry, 1 GiB, is built once in WORKDIR, by
# default a temporary directory. RESULTS names a file that keeps each measurement, for `compare/chart.py`.
# Everything is on loopback. Needs terraform, git, nginx, openssl, gpg and python3 (3.11).
set -eu
here=$(cd "$(dirname "$0")" && pwd)/compare
[ $# -ge 1 ] || { sed -n '2,/^set/{/^#/s/^# \?//p}' "$0" >&2; exit 2; }

proxy='' own='' results=${RESULTS:+$(realpath "$RESULTS")}
if [ -n "${WORKDIR:-}" ]; then mkdir -p "$WORKDIR"; dir=$(realpath "$WORKDIR"); else dir=$(mktemp -d); own=$dir; fi
chmod 755 "$dir" # The web server's worker may be another user.
reg=$dir/registry run=$dir/run
rm -rf "$run"
mkdir -p "$run/bin" "$run/roots"
stop() {
  [ ! -f "$reg/nginx.pid" ] || "$here/nginx.sh" stop "$reg"
  [ -z "$proxy" ] || kill "$proxy"
  cd /
  rm -rf "${own:-$run}"
}
trap stop EXIT
trap 'exit 130' INT TERM

tools=() builds=0
for tool in terraform tofu terragrunt provider-mirror tfupdate; do
  ! command -v "$tool" >/dev/null || tools+=("$tool")
done
floor=$(dirname "$(realpath "$1")")/examples/floor
[ ! -x "$floor" ] || tools+=(floor)
for build; do
  tool=provender$((++builds))
  ln -s "$(realpath "$build")" "$run/bin/$tool"
  tools+=("$tool")
done
PATH=$run/bin:$PATH

if [ ! -f "$reg/complete" ]; then
  echo "building the registry, which takes minutes" >&2
  python3 "$here/mkregistry.py" "$reg" "$here/spec.json"
fi
ports=$("$here/nginx.sh" start "$reg")
host=localhost:${ports% *}
python3 "$here/delay.py" "${ports#* }" 25 "$run/port" &
proxy=$!
until [ -f "$run/port" ]; do kill -0 "$proxy"; sleep 0.05; done
slow=localhost:$(cat "$run/port")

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
root usual-slow "$slow" "${usual[@]}"
root usual-opentofu registry.opentofu.org "${usual[@]}"
root equal "$host" "${equal[@]}"
root equal-slow "$slow" "${equal[@]}"
root huge "$host" huge=1.0.0
root huge-slow "$slow" huge=1.0.0
for number in $(seq -w 20); do
  root "tree/$number" "$host" "${usual[@]}"
done
cp -r "$run/roots/tree" "$run/roots/units"
for unit in "$run"/roots/units/*; do touch "$unit/terragrunt.hcl"; done
python3 "$here/mkmodules.py" "$run/repository.git" "$run/roots/modules"

unset SSL_CERT_DIR
export SSL_CERT_FILE=$reg/ca.pem CHECKPOINT_DISABLE=1 TF_CLI_CONFIG_FILE=$run/cli.tfrc TFREGISTRY_BASE_URL=https://$host
printf 'host "registry.opentofu.org" {\n  services = { "providers.v1" = "https://%s/with-h1/" }\n}\n' "$host" >"$TF_CLI_CONFIG_FILE"

# Every run gets a new directory, because some file systems are slow for a minute where thousands of files were deleted.
clean() {
  cd "$run"
  rm -rf work.*
  cd "$(mktemp -d work.XXXXXX)"
  cp -r ../roots/. .
  mkdir home plugins
  export HOME=$PWD/home PROVENDER_CACHE_DIR=$PWD/cache
  case $tool in
  terraform | tofu | provender*) export TF_PLUGIN_CACHE_DIR=$PWD/plugins ;;
  *) unset TF_PLUGIN_CACHE_DIR ;;
  esac
}

# run COMMAND...: measures it from scratch, then perhaps again with what the tool has kept.
run() {
  clean
  python3 "$here/measure.py" "$run/results" "$job" "$tool" "$@"
  [ -z "$again" ] || python3 "$here/measure.py" "$run/results" "$job, $again" "$tool" "$@"
}

# run_floor ROOT PLATFORM OPTION...: measures the floor for the archives of a root module. PLATFORM is a pattern.
run_floor() {
  local archives=() release
  # shellcheck disable=SC2206
  while read -r release; do archives+=("$release"/*_$2.zip); done <"$run/roots/$1/releases"
  again='' run "$floor" "${@:3}" "${archives[@]}"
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
  local with=terraform
  ! command -v tofu >/dev/null || with=tofu
  case $tool in
  provender*) run "$tool" exec -- "$with" -chdir="$1" init -input=false ;;
  *) install "$1" ;;
  esac
}

install_tree() {
  case $tool in
  terraform) run sh -ec 'for root in tree/*; do terraform -chdir="$root" init -input=false; done' ;;
  tofu) run sh -c 'ls -d tree/* | xargs -P 8 -I ROOT tofu -chdir=ROOT init -input=false' ;;
  terragrunt)
    run terragrunt run --all --non-interactive --working-dir units \
      --provider-cache --provider-cache-registry-names "$host" -- init
    ;;
  provender*) run "$tool" -C tree install --recursive ;;
  floor) run_floor usual linux_amd64 ;;
  esac
}

install_modules() {
  case $tool in
  terraform | tofu) run "$tool" -chdir=modules get ;;
  provender*) run "$tool" -C modules install --modules-only ;;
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

mirror_many() {
  case $tool in
  provender*) run "$tool" mirror "$host/acme/many" --all-versions --platform all --to mirror --dry-run ;;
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

# job NAME AGAIN FUNCTION ARGUMENT...: does a job with each tool. There is no second run if AGAIN, its name, is empty.
job() {
  job=$1 again=$2
  # shellcheck disable=SC2254
  case $job in ${JOBS:-*}) for tool in "${tools[@]}"; do "${@:3}"; done ;; esac
}

for _ in $(seq "${ROUNDS:-3}"); do
  job "install, 3 providers" "cached" install usual
  job "until init is done, 3 providers" "cached" init usual
  job "install, 24 providers" "" install equal
  job "install, 24 behind a slow line" "" install equal-slow
  job "install, 1 GiB" "" install huge
  job "install, 1 GiB behind a slow line" "" install huge-slow
  job "install, 20 root modules" "cached" install_tree
  job "install, 60 calls of modules" "cached" install_modules
  job "mirror, 4 platforms" "nothing new" mirror usual
  job "mirror, 4 platforms, registry states h1" "" mirror usual-opentofu --digests
  job "mirror, 4 platforms behind a slow line" "" mirror usual-slow
  job "mirror --dry-run, 10,000 packages" "" mirror_many
  job "lock, 4 platforms" "" lock
done
python3 "$here/table.py" "$run/results"
[ -z "$results" ] || cp "$run/results" "$results"
