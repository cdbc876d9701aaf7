# hagen with its live clients. Build it in the root of a clone: podman build -t registry.example.com/hagen:0.7.0 .
# Docker needs `-f Containerfile` as well.
FROM rust:1.95-slim-bookworm AS build
WORKDIR /src
COPY . .
RUN cargo build --locked --profile dist

FROM debian:bookworm-slim
# `diff --live` knows AWS by these certificates; `--since` and `--against git:REVISION` run git.
RUN apt-get update && apt-get install --yes --no-install-recommends ca-certificates git && rm -rf /var/lib/apt/lists/*
COPY --from=build /src/target/dist/hagen /usr/local/bin/hagen
COPY LICENSE-APACHE LICENSE-MIT /usr/share/doc/hagen/
USER 65532
ENTRYPOINT ["hagen"]
