#!/bin/sh
# Runs a company's registry at tf.example.com: it hosts your own releases, caches the public ones, and signs people in.
#
# First register the server at your OIDC issuer (docs/guides/sign-in.md), and save the client secret in `client-secret`.
# Then create a secret that signs logins, a token for CI that may publish to `acme`, and a file for release rules:
#
#   openssl rand -hex 32 > signing-secret
#   echo "$(openssl rand -hex 32) publish=acme # release-job" > tokens
#   touch provender.hcl
#
# The bucket holds all of the server's state. A directory works, too, but a bucket allows replicas.
# `--public-url` sets the host name in the addresses of your releases.
# With `--open-public-packages`, public packages need no token, so `terraform login` is enough.
exec provender serve s3://acme-registry/terraform --config provender.hcl \
  --public-url https://tf.example.com --listen 0.0.0.0:443 --tls-cert chain.pem --tls-key key.pem \
  --token-file tokens --signing-secret-file signing-secret \
  --oidc-issuer https://id.example.com/realms/acme --oidc-client-id provender \
  --oidc-client-secret-file client-secret --oidc-claim groups=engineering \
  --pull-through --open-public-packages --max-size 200GiB --access-log json
