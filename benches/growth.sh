#!/bin/bash
# growth.sh PROVENDER [WORKDIR]: how CPU time and memory grow with mirrors and with trees of root modules.
#
# Prints for each job and size: seconds, CPU seconds, peak memory, requests; and the exponent by which CPU time grew in the last
# step: 1 is linear, 2 quadratic. It should be 1.15 at most, and memory 80 MiB. SIZES (100 1000 10000) are packages of a
# mirror, ROOTS (100 1000 5000) root modules, two sizes at least. The registry, tiny packages alone, is built once in WORKDIR,
# which is a temporary directory unless given. Needs nginx, GNU time, openssl, gpg, python3 (3.11) and, to cut executables
# from, terraform. If BASELINE names another build, it runs those jobs on mirrors that it has commands for as well.
set -eu
here=$(cd "$(dirname "$0")" && pwd)/compare
[ $# -ge 1 ] || { sed -n '2,/^set/{/^#/s/^# \?//p}' "$0" >&2; exit 2; }
bin=$(realpath "$1") baseline=${BASELINE:+$(realpath "$BASELINE")} label='' damaged=''
read -ra sizes <<<"${SIZES:-100 1000 10000}"
read -ra trees <<<"${ROOTS:-100 1000 5000}"

own=''
if [ $# -ge 2 ]; then mkdir -p "$2"; dir=$(realpath "$2"); else dir=$(mktemp -d); own=$dir; fi
chmod 755 "$dir" # The web server's worker may be another user.
reg=$dir/registry run=$dir/run
rm -rf "$run"
mkdir "$run"
stop() {
  [ -z "$damaged" ] || damage "$damaged"
  [ ! -f "$reg/nginx.pid" ] || "$here/nginx.sh" stop "$reg"
  cd /
  rm -rf "${own:-$run}"
}
trap stop EXIT
trap 'exit 130' INT TERM

say() { printf '%s\n' "$*" >&2; }

# `wideN` are providers of one version, ten packages each; `deepSIZE` is one provider of that many packages, ten a version.
spec() {
  local size
  echo '{"providers": ['
  for size in "${sizes[@]}"; do
    echo "{\"namespace\": \"acme\", \"type\": \"deep$size\", \"versions\": $((size / 10)), \"platforms\": 10, \"mib\": 0},"
  done
  echo "{\"namespace\": \"acme\", \"type\": \"wide\", \"copies\": $((${sizes[-1]} / 10)), \"versions\": [\"1.0.0\"], \"platforms\": 10, \"mib\": 0}"
  echo ']}'
}
spec >"$run/spec.json"
if [ ! -f "$reg/complete" ] || ! cmp -s "$run/spec.json" "$reg/spec.json"; then
  say "building the registry, which takes minutes"
  rm -rf "$reg"
  python3 "$here/mkregistry.py" "$reg" "$run/spec.json"
  cp "$run/spec.json" "$reg"
fi
host=localhost:$("$here/nginx.sh" start "$reg")

cd "$run"
export HOME=$run/home SSL_CERT_FILE=$reg/ca.pem TF_CLI_CONFIG_FILE=$run/empty.tfrc PROVENDER_CACHE_DIR=$run/cache
mkdir "$HOME"
: >"$TF_CLI_CONFIG_FILE"

requests() { wc -l <"$reg/access.log"; }

# measure JOB SIZE CODE ARGUMENT...: runs provender, which has to end with that exit code.
measure() {
  local job=$1$label size=$2 expected=$3 code=0 before figures
  shift 3
  before=$(requests)
  /usr/bin/time -q -f '%U %S %M %e' -o time.out "$bin" "$@" >command.out 2>&1 || code=$?
  if [ "$code" != "$expected" ]; then
    tail -n 5 command.out >&2
    say "exit code $code instead of $expected: $job, $size"
    exit 1
  fi
  figures=$(awk -v requests=$(($(requests) - before)) '{ printf "%.2f\t%.0f\t%d\t%.2f", $1 + $2, $3 / 1024, requests, $4 }' time.out)
  printf '%s\t%s\t%s\n' "$job" "$size" "$figures" | tee -a results >&2
}

# mirrors SHAPE SIZE ADDRESS...
mirrors() {
  local shape=$1 size=$2
  shift 2
  local fill=(mirror --to mirror --all-versions --platform all "$@")
  rm -rf mirror cache
  sync # Or else the first job waits for that deletion.
  measure "mirror, $shape" "$size" 0 "${fill[@]}"
  measure "mirror again, $shape" "$size" 0 "${fill[@]}"
  measure "verify, $shape" "$size" 0 mirror verify --mirror mirror
  measure "list, $shape" "$size" 0 mirror list --mirror mirror
  measure "prune nothing, $shape" "$size" 0 mirror prune --mirror mirror --yes --unused-for 90d
  transfer "$shape" "$size"
}

# transfer SHAPE SIZE
transfer() {
  local shape=$1 size=$2 digest
  measure "export, $shape" "$size" 0 mirror export all.tar --mirror mirror
  digest=$(openssl dgst -sha256 -r all.tar)
  measure "import, $shape" "$size" 0 mirror import all.tar --mirror copy --digest "sha256:${digest%% *}"
  measure "receipt, $shape" "$size" 0 mirror receipt receipt.json --mirror copy
  measure "export nothing, $shape" "$size" 0 mirror export none.tar --mirror mirror --since receipt.json
  rm -rf all.tar copy
}

# damage DIR: each archive gets another digest; a second time makes it whole.
damage() {
  python3 - "$1" <<'PYTHON'
import pathlib, sys
for path in pathlib.Path(sys.argv[1]).rglob("*.zip"):
    with open(path, "r+b") as file:
        file.seek(60)
        byte = file.read(1)[0]
        file.seek(60)
        file.write(bytes([byte ^ 255]))
PYTHON
}

# mirror_jobs SIZE
mirror_jobs() {
  local size=$1
  # shellcheck disable=SC2046
  mirrors "many providers" "$size" $(seq -f "$host/acme/wide%02g" $((size / 10)))
  mirrors "many versions" "$size" "$host/acme/deep$size@!=1.0.0"
  measure "mirror, one more version" "$size" 0 mirror --to mirror --platform all "$host/acme/deep$size@1.0.0"
  damage mirror
  measure "verify, all damaged" "$size" 10 mirror verify --mirror mirror
  measure "prune everything" "$size" 0 mirror prune --mirror mirror --yes --allow-empty --unused-for 0d --grace 0d
  damaged=$reg/www/files/acme/deep$size
  damage "$damaged"
  rm -rf mirror
  sync
  measure "mirror, all damaged" "$size" 10 mirror --to mirror --all-versions --platform all "$host/acme/deep$size"
  damage "$damaged"
  damaged=''
}

for size in "${sizes[@]}"; do
  mirror_jobs "$size"
  [ -z "$baseline" ] || bin=$baseline label=' (baseline)' mirror_jobs "$size"
done

# Each requires two of ten providers.
root() {
  local number ty
  mkdir -p "$1"
  {
    echo "terraform {"; echo "  required_providers {"
    for number in $(($2 % 10 + 1)) $((($2 + 1) % 10 + 1)); do
      ty=$(printf 'wide%02d' "$number")
      echo "    $ty = { source = \"$host/acme/$ty\" }"
    done
    echo "  }"; echo "}"
  } >"$1/main.tf"
}

for count in "${trees[@]}"; do
  rm -rf cache
  for number in $(seq "$count"); do root "tree$count/r$number" "$number"; done
  measure "lock --recursive" "$count" 0 -C "tree$count" lock --recursive
  measure "install --recursive" "$count" 0 -C "tree$count" install --recursive
done

awk -F '\t' '
  !($1 in row) { jobs[++count] = $1 }
  {
    row[$1] = row[$1] sprintf("%9d:%8.2f s%8.2f s%5d MiB%7d", $2, $6, $3, $4, $5)
    if ($1 in size) exponent[$1] = log(($3 + 0.01) / (cpu[$1] + 0.01)) / log($2 / size[$1])
    size[$1] = $2; cpu[$1] = $3
  }
  END {
    printf "%-40s%s\n", "", "size, time, CPU time, memory, requests; exponent of the last step"
    for (i = 1; i <= count; i++) printf "%-40s%s  %5.2f\n", jobs[i], row[jobs[i]], exponent[jobs[i]]
  }' results
