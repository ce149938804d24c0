# docker build -t provender . && docker run --rm --user "$(id -u):$(id -g)" -e HOME=/tmp -v "$PWD:/infra" provender install
# docker run -p 127.0.0.1:8080:8080 -v mirror:/mirror provender serve /mirror --pull-through --listen 0.0.0.0:8080
FROM rust:1.95.0-slim-trixie AS build
WORKDIR /src
COPY . .
RUN bash .ci/notices
RUN cargo build --locked --profile dist

FROM debian:trixie-slim
RUN apt-get update \
 && apt-get install -y --no-install-recommends ca-certificates git openssh-client tini \
 && rm -rf /var/lib/apt/lists/* \
 && useradd --create-home provender \
 && install -d -o provender -g provender /mirror
COPY --from=build /src/target/dist/provender /usr/local/bin/
COPY --from=build /src/LICENSE-APACHE /src/LICENSE-MIT /src/target/THIRD-PARTY-NOTICES.txt /usr/share/doc/provender/
USER provender
WORKDIR /infra
EXPOSE 8080
# tini reaps the children of git processes that a server has ended.
ENTRYPOINT ["tini", "--", "provender"]
