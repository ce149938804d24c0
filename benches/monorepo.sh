#!/bin/bash
# monorepo.sh PROVENDER...: how long commands take in a large repository where everything is locked, installed and cached.
#
# Prints seconds, CPU seconds and peak memory for each build, command and number of root modules, and the exponent by which CPU
# time grew: 1 is linear, 2 quadratic. Then prints the seconds of `check` as a share of those of the three commands that it combines,
# and the seconds of `diff` as a share of those of `lock --check`. For `diff`, every lock file differs from the last commit.
#
# ROOTS (200 2000) are the sizes. 2,000 root modules take about 1 GiB in TMPDIR. Needs nginx, GNU time, git, openssl, gpg,
# python3 (3.11) and terraform.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)/compare
[ $# -ge 1 ] || { sed -n '2,/^set/{/^#/s/^# \?//p}' "$0" >&2; exit 2; }
read -ra sizes <<<"${ROOTS:-200 2000}"

dir=$(mktemp -d)
reg=$dir/registry
chmod 755 "$dir" # The web server's worker may be another user.
stop() {
  [ ! -f "$reg/nginx.pid" ] || "$here/nginx.sh" stop "$reg"
  rm -rf "$dir"
}
trap stop EXIT
trap 'exit 130' INT TERM

echo '{"providers": [{"namespace": "acme", "type": "cloud", "copies": 5, "versions": ["1.0.0"], "platforms": 5, "mib": 0}]}' >"$dir/spec.json"
python3 "$here/mkregistry.py" "$reg" "$dir/spec.json" >&2
host=localhost:$("$here/nginx.sh" start "$reg")
for size in "${sizes[@]}"; do
  python3 "$here/mkmonorepo.py" "$dir/$size" "$size" "$reg/www" "$host"
done

export HOME=$dir/home SSL_CERT_FILE=$reg/ca.pem TF_CLI_CONFIG_FILE=$dir/empty.tfrc PROVENDER_CACHE_DIR=$dir/cache
mkdir "$HOME"
: >"$TF_CLI_CONFIG_FILE"

# run PROVENDER SIZE ARGUMENT...: leaves its figures in time.out.
run() {
  /usr/bin/time -q -f '%e\t%U\t%S\t%M' -o "$dir/time.out" "$1" -C "$dir/$2" "${@:3}" >"$dir/command.out" 2>&1 ||
    { tail -n 5 "$dir/command.out" >&2; exit 1; }
}

# commit_older_locks SIZE: commits the repository with other provider versions than its working tree has.
commit_older_locks() (
  cd "$dir/$1"
  git init --quiet
  echo .terraform/ >.gitignore
  find . -name .terraform.lock.hcl -exec sed -i 's/"1\.0\.0"/"0.9.0"/' {} +
  git add --all
  git -c user.name=bench -c user.email=bench@example.com -c gc.auto=0 commit --quiet --allow-empty --message "Lock"
  find . -name .terraform.lock.hcl -exec sed -i 's/"0\.9\.0"/"1.0.0"/' {} +
)

# share LABEL JOB OTHER...: the seconds of JOB, divided by the sum for the OTHER jobs.
share() {
  printf '  %-30s' "$1"
  for size in "${sizes[@]}"; do
    for job in "${@:2}"; do
      echo "${seconds[$job $size]}"
    done | awk -v size="$size" 'NR == 1 { own = $1 } NR > 1 { others += $1 } END { printf "%7d:%7.2f", size, own / others }'
  done
  echo
}

declare -A seconds
for bin in "$@"; do
  for size in "${sizes[@]}"; do
    run "$bin" "$size" lock -r
    run "$bin" "$size" install -r --locked
    commit_older_locks "$size"
  done

  jobs=("install -r --locked" "lock -r --check" "verify -r --registry" "outdated -r" "tree -r" "list -r")
  # Older builds lack these commands.
  for job in check diff; do
    if "$bin" help "$job" >/dev/null 2>&1; then jobs+=("$job"); fi
  done

  echo "$bin"
  seconds=()
  for job in "${jobs[@]}"; do
    : >"$dir/rows.out"
    for size in "${sizes[@]}"; do
      # shellcheck disable=SC2086
      run "$bin" "$size" $job
      seconds[$job $size]=$(cut -f 1 "$dir/time.out")
      printf '%s\t%s\n' "$size" "$(<"$dir/time.out")" >>"$dir/rows.out"
    done

    awk -v job="$job" '
      { cpu = $3 + $4 + 0.01; row = row sprintf("%7d:%7.2f s%7.2f s%5d MiB", $1, $2, $3 + $4, $5 / 1024) }
      NR > 1 { exponent = sprintf("%7.2f", log(cpu / last_cpu) / log($1 / last_size)) }
      { last_cpu = cpu; last_size = $1 }
      END { printf "  %-22s%s%s\n", job, row, exponent }' "$dir/rows.out"
  done

  if [ -n "${seconds[check ${sizes[0]}]:-}" ]; then
    share "check / the three in a row" check "lock -r --check" "verify -r --registry" "install -r --locked"
  fi
  if [ -n "${seconds[diff ${sizes[0]}]:-}" ]; then
    share "diff / lock --check" diff "lock -r --check"
  fi
done
