#!/bin/bash
# buckets.sh PROVENDER [WORKDIR]: fills mirrors in a real object store, garage, with three nodes.
#
# 1. 10 processes fill one bucket with 100 packages. Garage has no conditional puts, so each writes another provider. Prints
#    how many are listed at the end, and the number of downloads.
# 2. The same, while one of the nodes is stopped.
# 3. A run with nothing new over PACKAGES (1000) packages: time, memory, and requests to the store.
# 4. A package of 1 GiB: time and memory, beside `rclone` if that is on PATH.
#
# The registry is built once in WORKDIR, which is a temporary directory unless given. Everything is on loopback. Needs garage
# (2.0), nginx, GNU time, openssl, gpg, python3 (3.11) and, to cut executables from, terraform.
set -eu
here=$(cd "$(dirname "$0")" && pwd)/compare
[ $# -ge 1 ] || { sed -n '2,/^set/{/^#/s/^# \?//p}' "$0" >&2; exit 2; }
bin=$(realpath "$1")
packages=${PACKAGES:-1000}

own=''
if [ $# -ge 2 ]; then mkdir -p "$2"; dir=$(realpath "$2"); else dir=$(mktemp -d); own=$dir; fi
chmod 755 "$dir" # The web server's worker may be another user.
reg=$dir/registry run=$dir/run
rm -rf "$run"
mkdir -p "$run/home"
stop() {
  "$here/garage.sh" stop "$run/garage"
  [ ! -f "$reg/nginx.pid" ] || "$here/nginx.sh" stop "$reg"
  cd /
  rm -rf "${own:-$run}"
}
trap stop EXIT
trap 'exit 130' INT TERM

cat >"$run/spec.json" <<JSON
{"providers": [
  {"namespace": "acme", "type": "wide", "copies": 10, "versions": ["1.0.0"], "platforms": 10, "mib": 0},
  {"namespace": "acme", "type": "deep", "versions": $((packages / 5)), "platforms": 5, "mib": 0},
  {"namespace": "acme", "type": "huge", "versions": ["1.0.0"], "platforms": 1, "mib": 1024}
]}
JSON
if [ ! -f "$reg/complete" ] || ! cmp -s "$run/spec.json" "$reg/spec.json"; then
  echo "building the registry, which takes minutes" >&2
  rm -rf "$reg"
  python3 "$here/mkregistry.py" "$reg" "$run/spec.json"
  cp "$run/spec.json" "$reg"
fi
host=localhost:$("$here/nginx.sh" start "$reg")
"$here/garage.sh" start "$run/garage"
# shellcheck source=/dev/null
. "$run/garage/env"
cd "$run"
export HOME=$run/home SSL_CERT_FILE=$reg/ca.pem TF_CLI_CONFIG_FILE=$run/empty.tfrc
: >"$TF_CLI_CONFIG_FILE"

downloads() { grep -c '\.zip' "$reg/access.log" || true; }
timed() { /usr/bin/time -q -f "%e s, %U + %S s of CPU time, %M KiB" "$@" 2>&1 >/dev/null | tail -n 1; }

# crowd NAME [NODE]: 10 processes fill the mirror NAME. Meanwhile, the node is stopped.
crowd() {
  local before number pids=() failed=0
  before=$(downloads)
  for number in $(seq -w 10); do
    PROVENDER_CACHE_DIR=$run/cache$number "$bin" mirror --to "s3://mirrors/$1" --platform all \
      "$host/acme/wide$number" >"$1.$number" 2>&1 &
    pids+=($!)
  done
  if [ $# -ge 2 ]; then sleep 2; "$here/garage.sh" stop "$run/garage" "$2"; fi
  for number in "${pids[@]}"; do wait "$number" || failed=$((failed + 1)); done
  echo "$1: $failed of 10 runs failed, $(($(downloads) - before)) downloads"
  "$bin" mirror verify --mirror "s3://mirrors/$1" 2>&1 | tail -n 1
  rm -rf cache*
}
crowd crowd
crowd stopped 3

requests() { cat garage/*/log | grep -c 'generic_server.*/mirrors' || true; }
fill=("$bin" mirror --to s3://mirrors/deep --all-versions --platform all "$host/acme/deep")
echo "first fill of $packages packages: $(timed "${fill[@]}")"
before=$(requests)
echo "nothing new: $(timed "${fill[@]}"), $(($(requests) - before)) requests to the store"

echo "1 GiB: $(timed "$bin" mirror --to s3://mirrors/huge --platform all "$host/acme/huge")"
if command -v rclone >/dev/null; then
  archive=$(find "$reg/www" -name '*huge*.zip' | head -n 1)
  echo "rclone, from the disk: $(timed rclone copyto "$archive" \
    ":s3,provider=Other,env_auth,endpoint='$AWS_ENDPOINT_URL',region=$AWS_REGION:mirrors/rclone.zip")"
fi
