#!/bin/sh
# Mirrors the modules of the top-level group `acme` in GitLab into `mirror`.
# The token for the host needs the scope `read_api`.
set -e
token=$(provender auth token gitlab.com)
api='https://gitlab.com/api/v4/groups/acme/packages?package_type=terraform_module&per_page=100'

page=1
while true; do
  curl -fsS -H "Authorization: Bearer $token" -o page.json "$api&page=$page"
  jq -r '"gitlab.com/acme/" + .[].name' page.json
  [ "$(jq length page.json)" -gt 0 ] || break
  page=$((page + 1))
done > names.txt

[ -s names.txt ] || { echo "no packages found" >&2; exit 1; }
sort -u names.txt | xargs provender mirror --all-versions --to mirror
