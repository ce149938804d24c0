#!/bin/sh
# Mirrors the private modules and providers of the organization `acme` in HCP Terraform into `mirror`.
# For Terraform Enterprise, replace `app.terraform.io` with your host.
set -e
token=$(provender auth token app.terraform.io)
api=https://app.terraform.io/api/v2/organizations/acme

for kind in modules providers; do
  page=1
  while [ "$page" != null ]; do
    curl -fsSg -H "Authorization: Bearer $token" -o page.json \
      "$api/registry-$kind?filter[registry_name]=private&page[size]=100&page[number]=$page"
    jq -r '.data[].attributes | ["app.terraform.io", .namespace, .name, .provider // empty] | join("/")' page.json
    page=$(jq '.meta.pagination["next-page"]' page.json)
  done
done > names.txt

[ -s names.txt ] || { echo "no packages found" >&2; exit 1; }
sort -u names.txt | xargs provender mirror --all-versions --to mirror
