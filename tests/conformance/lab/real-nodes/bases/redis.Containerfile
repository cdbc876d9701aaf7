# Imitates the official image `redis`: its account, programs and volume. It has neither Python nor curl.
ARG BASE
FROM ${BASE}
RUN groupadd --gid 999 redis \
 && useradd --system --uid 999 --gid 999 redis \
 && apt-get update \
 && apt-get install --yes --no-install-recommends redis-tools \
 # Debian has one program, which acts by the name that it is called with.
 && ln -s /usr/bin/redis-check-rdb /usr/local/bin/redis-server \
 && ln -s /usr/bin/redis-check-rdb /usr/local/bin/redis-sentinel \
 && install --directory --owner redis --group redis /data
VOLUME /data
WORKDIR /data
