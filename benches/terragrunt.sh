#!/bin/bash
# terragrunt.sh PROVENDER: `terragrunt run --all init` behind `provender exec`, and with `--provider-cache`.
#
# Each run starts in a fresh checkout with lock files: first with empty caches, then with full ones. Prints the median times.
# UNITS (20) is the number of units, MIB (250) the size of the larger of their two providers, TOOL (terraform) the tool, and
# ROUNDS (3) how often everything runs. The registry is on loopback, and is built once in WORKDIR, by default a temporary
# directory. Needs terragrunt, terraform, git, nginx, openssl, gpg and python3 (3.11).
set -eu
here=$(cd "$(dirname "$0")" && pwd)/compare
[ $# -eq 1 ] || { sed -n '2,/^set/{/^#/s/^# \?//p}' "$0" >&2; exit 2; }
provender=$(realpath "$1") units=${UNITS:-20} mib=${MIB:-250} own=''
if [ -n "${WORKDIR:-}" ]; then mkdir -p "$WORKDIR"; dir=$(realpath "$WORKDIR"); else dir=$(mktemp -d); own=$dir; fi
chmod 755 "$dir" # The web server's worker may be another user.
reg=$dir/registry-$mib run=$dir/run
rm -rf "$run"
mkdir -p "$run/repository/modules/app"
stop() {
  [ ! -f "$reg/nginx.pid" ] || "$here/nginx.sh" stop "$reg"
  cd /
  rm -rf "${own:-$run}"
}
trap stop EXIT
trap 'exit 130' INT TERM

if [ ! -f "$reg/complete" ]; then
  cat >"$run/spec.json" <<JSON
{"providers": [
  {"namespace": "acme", "type": "large", "versions": ["1.0.0"], "platforms": 1, "mib": $mib},
  {"namespace": "acme", "type": "medium", "versions": ["1.0.0"], "platforms": 1, "mib": $((mib / 4))}
]}
JSON
  python3 "$here/mkregistry.py" "$reg" "$run/spec.json"
fi
host=localhost:$("$here/nginx.sh" start "$reg")

unset SSL_CERT_DIR TF_PLUGIN_CACHE_DIR TF_CLI_CONFIG_FILE XDG_CACHE_HOME XDG_DATA_HOME PROVENDER_CACHE_DIR PROVENDER_MIRROR
export SSL_CERT_FILE=$reg/ca.pem CHECKPOINT_DISABLE=1 TG_NON_INTERACTIVE=true TG_TF_PATH=${TOOL:-terraform} HOME=$run

cd "$run/repository"
git init -q
cat >modules/app/main.tf <<HCL
terraform {
  required_providers {
    large  = { source = "$host/acme/large", version = "1.0.0" }
    medium = { source = "$host/acme/medium", version = "1.0.0" }
  }
}
HCL
for number in $(seq -w "$units"); do
  mkdir -p "live/$number"
  echo 'terraform { source = "../../modules//app" }' >"live/$number/terragrunt.hcl"
done
"$provender" lock --recursive --tool "$TG_TF_PATH" --quiet

# measure NAME COMMAND...: runs it with a new home directory, then again in another checkout.
measure() {
  local work state
  work=$(mktemp -d "$run/work.XXXXXX")
  mkdir "$work/home"
  for state in cold warm; do
    cp -r "$run/repository" "$work/$state"
    cd "$work/$state"
    HOME=$work/home python3 "$here/measure.py" "$run/results" "$units units, $state" "$@"
  done
  cd "$run"
  rm -rf "$work"
}

for _ in $(seq "${ROUNDS:-3}"); do
  measure provider-cache terragrunt run --all --provider-cache --provider-cache-registry-names "$host" -- init
  measure provender1 "$provender" exec -- terragrunt run --all -- init
done
python3 "$here/table.py" "$run/results"
