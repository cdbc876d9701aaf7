#!/bin/sh
# Creates the secret files of Redis pages, with random passwords that hagen never sees. Run it once, on a trusted host.
#
#   secrets.sh DIRECTORY
#   --dry-run   says which files it would write, and changes nothing
#
# Existing passwords are kept, and users.acl is regenerated from them. To change a password, delete its file and run this again.
set -eu
umask 077

# The comment at the top of this file is the help text. The shell reads it itself, so --help needs no program.
usage() {
    while IFS= read -r help_line; do
        case $help_line in
            '#!'* | '# shellcheck '*) ;;
            '#') echo ;;
            '# '*) printf '%s\n' "${help_line#??}" ;;
            *) break ;;
        esac
    done <"$0"
}
misused() { printf '%s: %s; see --help for the usage\n' "${0##*/}" "$*" >&2; exit 2; }
# Look for --help first, so that no argument before it has an effect.
for argument; do
    case $argument in --help | -h) usage; exit 0 ;; esac
done
# --dry-run may stand anywhere, so take it out of the arguments.
dry_run=no
for argument; do
    shift
    if [ "$argument" = --dry-run ]; then dry_run=yes; else set -- "$@" "$argument"; fi
done
# would STEP…: a dry run prints the steps and ends here. A real run goes on.
would() {
    [ "$dry_run" = yes ] || return 0
    printf 'would %s\n' "$@"
    echo 'dry run: nothing was changed'
    exit 0
}

case $#:${1:-} in
1:-*) misused "unknown argument $1" ;;
1:?*) ;;
*) misused 'expected one directory' ;;
esac
directory=$1
app_rules='~* &* +@all -@admin -@dangerous +client|list +info +role'
if [ "$dry_run" = yes ]; then
  for file in app-password replica-password operator-password monitor-password sentinel-password; do
    [ -s "$directory/$file" ] || echo "would make a password in $directory/$file"
  done
fi
would "write users.acl and the other files that come from the passwords, in $directory"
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

# macOS has only shasum.
sha256() {
  if command -v sha256sum >/dev/null; then sha256sum; else shasum -a 256; fi
}

# user NAME FILE RULES…: one line of the ACL; it holds a hash, not the password.
user() {
  name=$1
  hash=$(tr -d '\n' <"$2" | sha256)
  shift 2
  echo "user $name on #${hash%% *} $*"
}

# quoted FILE: quotes the content for Redis, so that it may contain spaces, quotes and backslashes.
quoted() { printf '"%s"' "$(tr -d '\n' <"$1" | sed 's/[\\"]/\\&/g')"; }

password app-password
password replica-password
password operator-password
password monitor-password
password sentinel-password

{
  # A client that sends only a password logs in as `default`, which has the password and the rights of `app`.
  user default app-password "$app_rules"
  user app app-password '~* &* +@all -@admin -@dangerous +client|list +info +role'
  user replica replica-password '+psync +replconf +ping'
  user operator operator-password '~* &* +@all -flushall -flushdb -debug'
  user monitor monitor-password '+ping +info +config|get +slowlog|get +slowlog|len +latency|latest +latency|histogram +cluster|info +cluster|nodes +cluster|slots +client|setname +dbsize'
  user sentinel sentinel-password '&* +ping +info +role +publish +subscribe +multi +exec +slaveof +replicaof +config|rewrite +client|setname +client|kill +script|kill'
} >users.acl.new
mv users.acl.new users.acl
{
  printf 'masterauth %s\n' "$(quoted replica-password)"
} >secrets.conf.new
mv secrets.conf.new secrets.conf
{
  user default app-password '&* +ping +info +role +subscribe +psubscribe +client|setname +sentinel|get-master-addr-by-name +sentinel|master +sentinel|masters +sentinel|replicas +sentinel|slaves +sentinel|sentinels'
  user app app-password '&* +ping +info +role +subscribe +psubscribe +client|setname +sentinel|get-master-addr-by-name +sentinel|master +sentinel|masters +sentinel|replicas +sentinel|slaves +sentinel|sentinels'
  user replica replica-password '+ping +sentinel|master'
  user operator operator-password '&* +@all'
  user monitor monitor-password '+ping +info +client|setname +sentinel|masters +sentinel|sentinels +sentinel|slaves +sentinel|replicas +sentinel|ckquorum'
  user sentinel sentinel-password '&* +ping +publish +client|setname +sentinel|is-master-down-by-addr +sentinel|master +sentinel|replicas'
} >sentinel.acl.new
mv sentinel.acl.new sentinel.acl
{
  printf 'sentinel auth-pass %s %s\n' pages "$(quoted sentinel-password)"
  printf 'sentinel sentinel-pass %s\n' "$(quoted sentinel-password)"
} >sentinel-secrets.conf.new
mv sentinel-secrets.conf.new sentinel-secrets.conf
{
  printf 'REDIS_PASSWORD="'
  sed 's/[\\"`$]/\\&/g' monitor-password | tr -d '\n'
  printf '"\n'
} >exporter.env.new
mv exporter.env.new exporter.env
echo "wrote users.acl and secrets.conf, the sentinel files, and exporter.env in $directory"
