#!/bin/sh
# Sends commands to the Redis node or the sentinel in this container, and ends each reply with a line of dashes.
# Arguments: PORT PASSWORD-FILE COMMAND...
set -euf
port=$1
password_file=$2
shift 2

# The pod's volumes show how its server was started. The blueprint and the mounted redis.conf may be newer.
ask() {
  if [ -d /run/secrets/tls ]; then
    # Present the certificate that the server has loaded, because it may not trust a renewed one yet.
    certificates=/run/redis/tls-$port
    [ -e "$certificates/tls.key" ] || certificates=/run/secrets/tls
    set -- --tls --insecure --cert "$certificates/tls.crt" --key "$certificates/tls.key" "$@"
  fi
  if [ -d "${password_file%/*}" ]; then
    REDISCLI_AUTH=$(cat "$password_file")
    export REDISCLI_AUTH
    set -- --user operator "$@"
  fi
  timeout 10 redis-cli -e --raw -h localhost -p "$port" "$@" </dev/null
}

for command; do
  # shellcheck disable=SC2086  # A command is a list of words.
  ask $command
  echo -----
done
