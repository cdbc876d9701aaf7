#!/bin/sh
# Creates the secret files of the Redis Cluster sessions, with random passwords that hagen never sees. Run it once, on a trusted host.
#
#   secrets.sh DIRECTORY
#
# Existing passwords are kept, and users.acl is regenerated from them. To change a password, delete its file and run this again.
set -eu
umask 077
usage() { echo "usage: ${0##*/} DIRECTORY"; }
case $#:${1:-} in
1:--help | 1:-h)
  usage
  exit 0
  ;;
1: | 1:-*)
  usage >&2
  exit 2
  ;;
1:*) ;;
*)
  usage >&2
  exit 2
  ;;
esac
directory=$1
mkdir -p "$directory"
cd "$directory"

# password FILE: creates a password if the file has none.
password() {
  if [ ! -s "$1" ]; then
    head -c 32 /dev/urandom | od -An -v -tx1 | tr -d ' \n' >"$1.new"
    mv "$1.new" "$1"
    echo "made $1"
  fi
}

# user NAME FILE RULES…: one line of the ACL; it holds a hash, not the password.
user() {
  name=$1
  hash=$(tr -d '\n' <"$2" | sha256sum | cut -d ' ' -f 1)
  shift 2
  echo "user $name on #$hash $*"
}

# quoted FILE: quotes the content for Redis, so that it may contain spaces, quotes and backslashes.
quoted() { printf '"%s"' "$(tr -d '\n' <"$1" | sed 's/[\\"]/\\&/g')"; }

password app-password
password replica-password
password operator-password
password monitor-password

{
  # Disable logins without a user name.
  echo 'user default off'
  user app app-password '~* &* +@all -@admin -@dangerous +info'
  user replica replica-password '+psync +replconf +ping'
  user operator operator-password '~* &* +@all -flushall -flushdb -debug'
  user monitor monitor-password '+ping +info +config|get +slowlog|get +slowlog|len +latency|latest +latency|histogram +cluster|info +cluster|nodes +cluster|slots +client|setname +dbsize'
} >users.acl.new
mv users.acl.new users.acl
{
  printf 'masterauth %s\n' "$(quoted replica-password)"
} >secrets.conf.new
mv secrets.conf.new secrets.conf
{
  printf 'REDIS_PASSWORD="'
  sed 's/[\\"`$]/\\&/g' monitor-password | tr -d '\n'
  printf '"\n'
} >exporter.env.new
mv exporter.env.new exporter.env
echo "wrote users.acl and secrets.conf and exporter.env in $directory"
