#!/bin/sh
# Prepares the data directory of a node of the Redis Cluster sessions for a start: removes the files of killed snapshots, and
# repairs an append-only file that ends in zeros. The node's unit calls this. Never run it while the node runs.
#
#   prepare.sh DIRECTORY
#   --dry-run              says what it would do, and changes nothing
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
*:-*) misused "unknown argument $1" ;;
1:?*) ;;
*) misused 'expected the data directory' ;;
esac
would "remove the unfinished files in $1, and repair the end of its append-only file"

# remove_temporary_files DATA: Redis never removes the files of a snapshot, a rewrite or a sync during which it was killed. Each
# can be as large as the data.
remove_temporary_files() {
  for leftover in "$1"/temp-*.rdb "$1"/temp-rewriteaof-*.aof "$1"/appendonlydir/temp-*; do
    [ -f "$leftover" ] || continue
    rm -f "$leftover" && echo "${0##*/}: removed the unfinished file $leftover"
  done
}

# keep_copy DATA FILE: copies an append-only file before its repair.
keep_copy() {
  copy=$1/damaged-$(date -u +%Y%m%dT%H%M%SZ)-${2##*/}
  if ! cp "$2" "$copy" || ! sync "$copy"; then
    rm -f "$copy"
    echo "${0##*/}: cannot keep a copy of $2, so it is not repaired; check the free space" >&2
    return 1
  fi
  echo "${0##*/}: kept the damaged file as $copy"
}

# written_length FILE: prints the length of a file without the zeros at its end. It reads blocks of 64 KiB from the end.
written_length() {
  block=$((($(wc -c <"$1") - 1) / 65536))
  while :; do
    # A block that cannot be read must not count as zeros.
    written=$(dd if="$1" bs=65536 skip="$block" count=1 2>/dev/null | od -A n -v -t u1 | awk '
      { for (i = 1; i <= NF; i++) if ($i != 0) last = count + i; count += NF }
      END { print last + 0; exit !count }') || return 1
    if [ "$written" -gt 0 ] || [ "$block" = 0 ]; then break; fi
    block=$((block - 1))
  done
  echo $((block * 65536 + written))
}

# cut_zeros DATA FILE: after a power loss, the file can end in zeros where the last writes never reached the disk. A command ends
# in a line feed, so these zeros belong to no complete one. Redis itself drops an incomplete last command, and still refuses
# any other damage.
cut_zeros() {
  [ "$(tail -c 1 "$2" | od -A n -t u1 | tr -d ' ')" = 0 ] || return 0
  length=$(written_length "$2") && keep_copy "$1" "$2" || return 1
  echo "${0##*/}: cutting $(($(wc -c <"$2") - length)) zeros off the end of $2"
  truncate -s "$length" "$2"
}

# cut_at_damage DATA FILE: drops the first damaged command, and all that follow. Only a person asks for this (primary-lost.md).
cut_at_damage() {
  checker=$(command -v valkey-check-aof) || checker=redis-check-aof
  keep_copy "$1" "$2" && echo y | "$checker" --fix "$2"
}

# prepare_data DATA: call it only while no server uses the directory. If a step fails, Redis says what is wrong with its files.
prepare_data() {
  remove_temporary_files "$1" || true
  # The request is for this start only: later damage needs a new decision.
  repair=cut_zeros
  if [ -e "$1/cut-at-damage" ] && rm -f "$1/cut-at-damage"; then repair=cut_at_damage; fi

  # Redis appends only to the last incremental file in its manifest.
  manifest=$1/appendonlydir/appendonly.aof.manifest
  [ -r "$manifest" ] || return 0
  newest=$(awk '$1 == "file" && / type i/ { name = $2 } END { print name }' "$manifest")
  [ -f "$1/appendonlydir/$newest" ] || return 0
  "$repair" "$1" "$1/appendonlydir/$newest" || true
}
prepare_data "$1"
