#!/bin/bash
# nginx.sh start DIR: serves DIR/www over TLS with DIR's certificate on a free port of loopback, and prints the port.
# Each request is a line in DIR/access.log. nginx.sh stop DIR ends it, by its process id.
set -eu
action=$1 dir=$(realpath "$2")

configure() {
  local port=$1 temp=
  for kind in client_body proxy fastcgi uwsgi scgi; do temp+="${kind}_temp_path $dir/temp; "; done
  cat >"$dir/nginx.conf" <<CONF
worker_processes 1; pid $dir/nginx.pid; error_log $dir/error.log;
events { worker_connections 1024; }
http {
  access_log $dir/access.log; sendfile on; default_type application/json; types { application/zip zip; }
  keepalive_requests 100000; $temp
  ssl_certificate $dir/server.pem; ssl_certificate_key $dir/server.key; root $dir/www;
  sub_filter_types application/json; sub_filter_once off;
  sub_filter '_url": "/' '_url": "https://\$http_host/'; # Some tools need absolute addresses.
  server { listen 127.0.0.1:$port ssl http2; }
}
CONF
}

case $action in
start)
  # Nothing keeps the port until nginx listens on it, so it may take more than one try.
  for _ in 1 2 3 4 5; do
    port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
    configure "$port"
    if nginx -c "$dir/nginx.conf" -p "$dir" -e "$dir/error.log" 2>"$dir/nginx.out"; then
      echo "$port"
      exit
    fi
  done
  cat "$dir/nginx.out" >&2
  exit 1
  ;;
stop)
  kill "$(cat "$dir/nginx.pid")"
  ;;
esac
