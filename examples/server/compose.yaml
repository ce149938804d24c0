# A server that keeps its mirror in an existing S3 bucket. Set BUCKET, TOKENS and the bucket's variables
# (docs/guides/storage.md), and run `docker compose up` in this directory.
# To accept other machines, put a proxy with TLS in front of the server, and set PUBLIC_URL to the proxy's URL.
services:
  provender:
    build: ../..
    command: >
      serve s3://${BUCKET:?} --pull-through --listen 0.0.0.0:8080 --access-log json
      --public-url ${PUBLIC_URL:-http://localhost:8080} --token-file /run/secrets/tokens
    environment:
      # Each is passed on only if you have set it.
      - AWS_REGION
      - AWS_ACCESS_KEY_ID
      - AWS_SECRET_ACCESS_KEY
      - AWS_SESSION_TOKEN
      - AWS_ENDPOINT_URL
      - AWS_ALLOW_HTTP
    ports: ["127.0.0.1:8080:8080"]
    secrets: [tokens]
    restart: unless-stopped
    stop_grace_period: 310s
secrets:
  tokens: { environment: TOKENS }
