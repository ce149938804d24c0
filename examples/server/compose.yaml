# A server that keeps its mirror in MinIO. Set MINIO_PASSWORD and TOKENS, and run `docker compose up` in this directory.
# To accept other machines, put a proxy with TLS in front of the server, and set PUBLIC_URL to the proxy's URL.
services:
  provender:
    build: ../..
    command: >
      serve s3://mirror --pull-through --listen 0.0.0.0:8080 --access-log json
      --public-url ${PUBLIC_URL:-http://localhost:8080} --token-file /run/secrets/tokens
    environment:
      AWS_ENDPOINT_URL: http://minio:9000
      AWS_ALLOW_HTTP: "true"
      AWS_ACCESS_KEY_ID: provender
      AWS_SECRET_ACCESS_KEY: ${MINIO_PASSWORD:?}
    ports: ["127.0.0.1:8080:8080"]
    secrets: [tokens]
    depends_on: [minio]
    restart: unless-stopped
    stop_grace_period: 310s
  minio:
    image: quay.io/minio/minio
    entrypoint: sh -c "mkdir -p /data/mirror && exec minio server /data"
    environment:
      MINIO_ROOT_USER: provender
      MINIO_ROOT_PASSWORD: ${MINIO_PASSWORD:?}
    volumes: ["packages:/data"]
    restart: unless-stopped
secrets:
  tokens: { environment: TOKENS }
volumes:
  packages:
