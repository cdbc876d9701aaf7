# Imitates the official image `valkey`: its account, its volume, and its programs, which it also has under the names of Redis.
ARG BASE
FROM ${BASE}
RUN groupadd --gid 999 valkey \
 && useradd --system --uid 999 --gid 999 valkey \
 && apt-get update \
 && apt-get install --yes --no-install-recommends valkey-tools \
 # Debian has one program, which acts by the name that it is called with.
 && for name in valkey-server valkey-sentinel redis-server redis-sentinel; do ln -s /usr/bin/valkey-check-rdb /usr/local/bin/$name; done \
 && for name in cli check-aof check-rdb; do ln -s /usr/bin/valkey-$name /usr/local/bin/redis-$name; done \
 && install --directory --owner valkey --group valkey /data
VOLUME /data
WORKDIR /data
