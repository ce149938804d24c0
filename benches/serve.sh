#!/bin/bash
# serve.sh PROVENDER [WORKDIR]: compares `provender serve` with other servers, and prints medians and ratios.
#
# 1. A stored package, over http and https, against nginx with `sendfile` on the same directory.
# 2. JSON requests for a provider with 50 versions and 4 platforms, against the same nginx.
# 3. If BORING_REGISTRY names that program: the same requests against it. It needs a bucket, so both servers use one MinIO.
#
# If BASELINE names another build of `provender`, that replaces nginx in 1 and 2, and requests with a token are compared, too.
# `ROUNDS=3 DURATION=1` then takes about a minute.
#
# The two sides of a row take turns, ROUNDS (3) times for DURATION (3) seconds, and share the cores with the client. No server
# logs requests. The registry is built once in WORKDIR, which is a temporary directory unless given. Everything is on loopback.
# Needs wrk, nginx, curl, openssl, gpg, python3 (3.11), minio for 3 and, to cut executables from, terraform.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)/compare
[ $# -ge 1 ] || { sed -n '2,/^set/{/^#/s/^# \?//p}' "$0" >&2; exit 2; }
bin=$(realpath "$1")
boring=${BORING_REGISTRY:+$(realpath "$BORING_REGISTRY")}
baseline=${BASELINE:+$(realpath "$BASELINE")}
rounds=${ROUNDS:-3} duration=${DURATION:-3}

own=''
if [ $# -ge 2 ]; then mkdir -p "$2"; dir=$(realpath "$2"); else dir=$(mktemp -d); own=$dir; fi
chmod 755 "$dir" # The web server's worker may be another user.
reg=$dir/registry run=$dir/run pids=()
rm -rf "$run"
mkdir -p "$run/home"
stop() {
  [ ${#pids[@]} = 0 ] || kill "${pids[@]}" 2>/dev/null || true
  wait
  [ ! -f "$reg/nginx.pid" ] || "$here/nginx.sh" stop "$reg"
  cd /
  rm -rf "${own:-$run}"
}
trap stop EXIT
trap 'exit 130' INT TERM

cat >"$run/spec.json" <<JSON
{"providers": [
  {"namespace": "acme", "type": "deep", "versions": 50, "platforms": 4, "mib": 0},
  {"namespace": "acme", "type": "large", "versions": ["1.0.0"], "platforms": 1, "mib": 160}
]}
JSON
if [ ! -f "$reg/complete" ] || ! cmp -s "$run/spec.json" "$reg/spec.json"; then
  echo "building the registry" >&2
  rm -rf "$reg"
  python3 "$here/mkregistry.py" "$reg" "$run/spec.json"
  cp "$run/spec.json" "$reg"
fi
host=localhost:$("$here/nginx.sh" start "$reg")
cd "$run"
export HOME=$run/home SSL_CERT_FILE=$reg/ca.pem TF_CLI_CONFIG_FILE=$run/empty.tfrc no_proxy=localhost,127.0.0.1
export CURL_CA_BUNDLE=$SSL_CERT_FILE
: >"$TF_CLI_CONFIG_FILE"

free_port() { python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])'; }

# start URL COMMAND...: runs a server until the script ends, and waits for a response to URL.
start() {
  local url=$1
  shift
  "$@" >>servers.log 2>&1 &
  pids+=($!)
  for _ in $(seq 300); do
    if curl -fso /dev/null "$url"; then return; fi
    sleep 0.1
  done
  tail servers.log >&2
  curl -fsSo /dev/null "$url"
  exit 1
}

# serve SCHEME ARGUMENT...: starts `provender serve`, and sets `url`.
serve() {
  local address
  address=127.0.0.1:$(free_port)
  url=$1://$address
  start "$url/healthz" "$bin" serve --listen "$address" "${@:2}"
}

# fill MIRROR PROVIDER...
fill() { "$bin" mirror --all-versions --platform all --to "$@" >fill.log 2>&1 || { cat fill.log >&2; exit 1; }; }

start_nginx() {
  local plain secure temp=
  plain=127.0.0.1:$(free_port) secure=127.0.0.1:$(free_port)
  for kind in client_body proxy fastcgi uwsgi scgi; do temp+="${kind}_temp_path $run/temp; "; done
  cat >nginx.conf <<CONF
daemon off; worker_processes auto; pid $run/nginx.pid;
events { worker_connections 1024; }
http {
  access_log off; sendfile on; tcp_nopush on; keepalive_requests 100000000; $temp
  default_type application/json; types { application/zip zip; }
  ssl_certificate $reg/server.pem; ssl_certificate_key $reg/server.key; ssl_protocols TLSv1.3;
  server { listen $plain reuseport; listen $secure ssl reuseport; root $run/mirror; }
}
CONF
  nginx=http://$plain nginx_tls=https://$secure
  start "$nginx/$deep/versions" nginx -c "$run/nginx.conf" -p "$run" -e "$run/nginx.log"
}

start_minio() {
  local address
  address=127.0.0.1:$(free_port)
  export AWS_ENDPOINT_URL=http://$address AWS_ALLOW_HTTP=true AWS_REGION=us-east-1
  export AWS_ACCESS_KEY_ID=bench AWS_SECRET_ACCESS_KEY=bench-password
  mkdir -p minio/provender minio/boring
  start "$AWS_ENDPOINT_URL/minio/health/cluster" env MINIO_ROOT_USER=$AWS_ACCESS_KEY_ID \
    MINIO_ROOT_PASSWORD=$AWS_SECRET_ACCESS_KEY MINIO_BROWSER=off MINIO_UPDATE=off minio server minio --address "$address"
}

# Uploads the provider `deep` in the layout of boring-registry, and starts that.
start_boring() {
  local address file
  python3 -c 'import json, sys; json.dump(json.load(sys.stdin)["signing_keys"], sys.stdout)' \
    <"$reg/www/v1/providers/acme/deep/0.1.0/download/linux/amd64" >signing-keys.json
  upload signing-keys.json providers/acme
  for file in "$reg"/www/files/acme/deep/*/*; do upload "$file" providers/acme/deep; done
  address=127.0.0.1:$(free_port)
  theirs=http://$address/v1/providers/acme/deep
  start "$theirs/versions" "$boring" server --listen-address "$address" --listen-telemetry-address "127.0.0.1:$(free_port)" \
    --storage-s3-bucket boring --storage-s3-region $AWS_REGION --storage-s3-endpoint "$AWS_ENDPOINT_URL" --storage-s3-pathstyle
}

upload() {
  curl -fsS --aws-sigv4 "aws:amz:$AWS_REGION:s3" -u "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" \
    -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' -T "$1" "$AWS_ENDPOINT_URL/boring/$2/${1##*/}"
}

# Prints MiB and requests per second. A run with failed requests does not count.
cat >report.lua <<'LUA'
function done(summary)
  local errors, seconds = summary.errors, summary.duration / 1e6
  if summary.requests == 0 or errors.connect + errors.read + errors.write + errors.status > 0 then os.exit(1) end
  io.write(string.format("%.1f %.1f\n", summary.bytes / 2 ^ 20 / seconds, summary.requests / seconds))
end
LUA

# measure UNIT URL
measure() {
  local field=2
  if [ "$1" = MiB/s ]; then field=1; fi
  wrk --threads 2 --connections "$connections" --duration "$duration" --timeout 60 --script report.lua \
    --header "$header" "$2" >wrk.log ||
    { echo "requests for $2 failed" >&2; cat wrk.log >&2; exit 1; }
  tail -n 1 wrk.log | cut -d ' ' -f $field
}

median() { sort -n "$1" | sed -n "$(((rounds + 1) / 2))p"; }
heading() { printf '\n%-40s %10s %16s %8s\n' "$1" provender "$2" ratio; }

# row NAME UNIT OUR_URL THEIR_URL
row() {
  curl -H "$header" -fsSo /dev/null "$3" -o /dev/null "$4"
  rm -f ours theirs
  for _ in $(seq "$rounds"); do
    measure "$2" "$3" >>ours
    measure "$2" "$4" >>theirs
  done
  awk -v name="$1, $2" -v ours="$(median ours)" -v theirs="$(median theirs)" \
    'BEGIN { printf "%-40s %10.0f %16.0f %8.2f\n", name, ours, theirs, ours / theirs }'
}

# json_rows OUR_URL THEIR_URL [SUFFIX]: the URLs are those of the provider.
json_rows() {
  row "versions${3:-}" requests/s "$1/versions" "$2/versions"
  row "metadata${3:-}" requests/s "$1/0.1.0/download/linux/amd64" "$2/0.1.0/download/linux/amd64"
}

fill mirror "$host/acme/deep" "$host/acme/large"
deep=$host/acme/deep
package=$host/acme/large/terraform-provider-large_1.0.0_linux_amd64.zip
tls=(--tls-cert "$reg/server.pem" --tls-key "$reg/server.key")
header='Accept: */*'
serve http mirror && plain=$url
serve https mirror "${tls[@]}" && secure=$url
serve http mirror --upstream "$host" && pulling=$url
for url in "$plain" "$secure" "$pulling"; do curl -fsS "$url/$package" | cmp - "mirror/$package"; done

if [ -n "$baseline" ]; then
  # The builds may have different formats, so each has its own mirror.
  bin=$baseline fill baseline "$host/acme/deep" "$host/acme/large"
  bin=$baseline serve http baseline && their_plain=$url
  bin=$baseline serve https baseline "${tls[@]}" && their_secure=$url
  bin=$baseline serve http baseline --upstream "$host" && their_pulling=$url
  heading "from a directory" baseline
else
  start_nginx
  their_plain=$nginx their_secure=$nginx_tls their_pulling=$nginx
  heading "from a directory" nginx
fi

connections=8
size="$(($(wc -c <"mirror/$package") >> 20)) MiB"
row "package of $size, http" MiB/s "$pulling/$package" "$their_pulling/$package"
row "package of $size, https" MiB/s "$secure/$package" "$their_secure/$package"
connections=32
json_rows "$plain/$deep" "$their_plain/$deep"
json_rows "$pulling/$deep" "$their_pulling/$deep" ", pull-through"

if [ -n "$baseline" ]; then
  openssl rand -hex 32 >tokens
  serve http mirror --token-file tokens && with_token=$url
  bin=$baseline serve http baseline --token-file tokens
  header="Authorization: Bearer $(cat tokens)" json_rows "$with_token/$deep" "$url/$deep" ", with a token"
fi

[ -n "$boring" ] || { echo; echo "set BORING_REGISTRY to compare with boring-registry, too"; exit; }
start_minio
fill s3://provender "$host/acme/deep"
start_boring
heading "from a bucket" boring-registry
connections=8 # With more, some responses take longer than a round.
serve http s3://provender
json_rows "$url/$deep" "$theirs"
serve http s3://provender --upstream "$host"
json_rows "$url/$deep" "$theirs" ", pull-through"
