#!/bin/sh
# Extracts the keys of some slots from a backup of the Redis Cluster sessions, as a set that restore.sh accepts for the node with exactly
# those slots. restore.sh does this by itself; use this script if the node lacks the memory or the disk space for it.
#
#   extract.sh SET SLOTS DIRECTORY   SET is decrypted, SLOTS is a list such as 0-99,512, and DIRECTORY does not exist yet
#   --dry-run                        says what it would do, and changes nothing
#
# It connects to no node. It needs redis-server and redis-cli of the nodes' version, and the memory of one shard.
# Exit status 1: failed. 2: wrong usage. 3: refused.
set -eu
umask 077
LC_ALL=C
export LC_ALL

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

for argument; do
  case $argument in -*) misused "unknown argument $argument" ;; esac
done
[ $# -eq 3 ] || misused 'expected a set, slots and a directory'
set_dir=$1
slots=$2
directory=$3

say() { printf '%s\n' "$*"; }
refuse() {
  printf '%s: refused: %s\n' "${0##*/}" "$*" >&2
  exit 3
}
say "$slots," | grep -Eqx '([0-9]{1,5}(-[0-9]{1,5})?,)+' || misused "$slots is not a list of slots"
[ -r "$set_dir/manifest.json" ] || refuse "$set_dir has no manifest.json: the backup is incomplete"
[ ! -e "$directory" ] || refuse "$directory exists"
would "write the keys of the slots $slots to $directory"

# each_slot: reads lists such as 0-99,512, and prints one slot on each line.
each_slot() {
  tr , '\n' | awk -F- '/^[0-9]/ { for (slot = $1 + 0; slot <= $NF + 0; slot++) print slot }'
}

# spare_memory: prints the bytes that the host has available, or that the limit of the container or of the process leaves.
# Unknown prints nothing.
spare_memory() {
  {
    awk '$1 == "MemAvailable:" { printf "%.0f\n", $2 * 1024 }' /proc/meminfo || true
    awk '/^Max data size/ && $4 != "unlimited" { print $4 }' /proc/self/limits || true
    awk 'FNR == NR { limit = $1; next } $1 == "anon" && limit != "max" { printf "%.0f\n", limit - $2 }' \
      /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory.stat || true
    awk 'FNR == NR { limit = $1; next } $1 == "total_rss" { printf "%.0f\n", limit - $2 }' \
      /sys/fs/cgroup/memory/memory.limit_in_bytes /sys/fs/cgroup/memory/memory.stat || true
  } 2>/dev/null | sort -n | head -n 1
}

# saved_memory: prints the bytes that the server used when it wrote the snapshot that was checked last. Unknown prints nothing.
saved_memory() { sed -n "s/.*used-mem = '\([0-9]*\)'.*/\1/p" "$work/checked" | sort -n | tail -n 1; }

# check_within KIB PROGRAM FILE: the program loads each key whole. Without a limit of its own, the kernel would kill the
# container, or a server beside it. A program that aborts writes no core file.
# shellcheck disable=SC3045  # dash, bash and BusyBox have these options
check_within() (
  ulimit -c 0
  [ -z "$1" ] || ulimit -d "$1"
  "$2" "$3" || exit 1
)

# lacked_memory KIB: whether that limit may have stopped the check. Redis 7 reports that like a damaged value.
lacked_memory() {
  [ -n "$1" ] && ! grep -q -e 'RDB CRC error' -e 'Invalid object type' "$work/checked" || return 1
  # The allocator takes up to a third more than the data, and the program needs some memory to start.
  saved=$(saved_memory)
  [ $((${saved:-0} / 768 + 32768)) -gt "$1" ]
}

# snapshot FILE: succeeds if FILE is a complete snapshot; otherwise sets `why`. Status 2 means that the installed tools cannot
# read it: they are older than the server, or are Redis tools and Valkey wrote it. A server of their version could not load it
# either. A check that cannot run to its end says so, and stops no backup and no restore.
snapshot() {
  why=
  : >"$work/checked"
  # Valkey snapshots begin with VALKEY (F-RD-22). All snapshots end with a marker and a checksum.
  case $(head -c 9 "$1" | tr -cd '[:alnum:]') in
  REDIS[0-9][0-9][0-9][0-9] | VALKEY[0-9][0-9][0-9]) ;;
  *) why='it does not begin like a snapshot' ;;
  esac
  [ "$(tail -c 9 "$1" | od -A n -t x1 -N 1 | tr -d ' ')" = ff ] || why=${why:-'its end is missing'}
  [ -z "$why" ] || return 1

  if ! check=$(command -v valkey-check-rdb || command -v redis-check-rdb); then
    echo "note: the keys in ${1##*/} were not checked, because redis-check-rdb is not installed" >&2
    return 0
  fi
  # Three quarters of the spare memory, in KiB.
  room=$(spare_memory | awk '{ printf "%.0f", ($1 > 0 ? $1 : 0) * 0.75 / 1024 + 1 }')
  if check_within "$room" "$check" "$1" >"$work/checked" 2>&1; then return 0; fi
  why="${check##*/}: $(grep -v '^\[info\]' "$work/checked" | tail -n 3)"
  if grep -q -e "Can't handle RDB format" -e 'Wrong signature' "$work/checked"; then return 2; fi
  lacked_memory "$room" || return 1
  echo "note: not all keys in ${1##*/} were checked, because the check has only $((room / 1024)) MiB here" >&2
}

# manifest_value KEY: reads lines of a manifest, which has one for each shard, and prints one value of each.
manifest_value() { sed -n -e "s/.*\"$1\": \"\([^\"]*\)\".*/\1/p" -e "s/.*\"$1\": \([0-9][0-9]*\).*/\1/p"; }

# verify_entry SET LINE: refuses unless the file of a manifest's line is intact. Sets `file`.
verify_entry() {
  file="$1/$(say "$2" | manifest_value file)"
  [ -r "$file" ] || refuse "$file is missing; if it is encrypted, first decrypt it with the settings in backup.sh"
  [ "$(sha256sum <"$file" | cut -d ' ' -f 1)" = "$(say "$2" | manifest_value sha256)" ] || refuse "$file does not match the manifest (sha256)"
  snapshot "$file" || refuse "Redis could not load $file: $why"
}

# transfer_seconds PATH: the limit for a program that shows no progress. It allows ten minutes, and then 64 KiB a second.
transfer_seconds() { du -skL "$1" | awk '{ print 600 + int($1 / 64) }'; }

# A temporary server filters the snapshots. It has no TCP port, and only this account can reach its socket.
helper_pid=
guard_pid=
helper() (
  unset REDISCLI_AUTH
  exec redis-cli -e -s "$work/helper.sock" "$@"
)
helper_memory() { helper info memory </dev/null | tr -d '\r' | awk -F: '$1 == "used_memory" { print $2 }'; }
stop_helper() {
  [ -n "$helper_pid" ] || return 0
  kill -KILL "$helper_pid" 2>/dev/null || true
  wait "$helper_pid" 2>/dev/null || true
  # The guard ends within a second of the server.
  [ -z "$guard_pid" ] || wait "$guard_pid" || true
  helper_pid=
  guard_pid=
}

# guard_helper SECONDS: kills the temporary server after that time, or as soon as this script has been killed. That also ends a
# call that waits for the server. `timeout` would not do: a busy server needs SIGKILL, which `timeout` cannot pass on.
guard_helper() {
  left=$1
  while [ "$left" -gt 0 ] && kill -0 $$; do
    sleep 1
    kill -0 "$helper_pid" || return 0
    left=$((left - 1))
  done
  echo "it has not finished within ${1}s" >>"$work/helper.log" || true
  kill -KILL "$helper_pid"
}

# become_helper OPTION…: replaces a background shell with a temporary server. A snapshot may have keys of the modules.
become_helper() {
# Redis 8's image bundles JSON, search, time series and Bloom filters. Its entrypoint would load them, but this script replaces it.
for module in /usr/local/lib/redis/modules/*.so; do
  if [ -s "$module" ] && [ -x "$module" ]; then set -- "$@" --loadmodule "$module"; fi
done
exec redis-server --port 0 --unixsocket "$work/helper.sock" --dbfilename part.rdb --save '' --busy-reply-threshold 0 "$@"
}

# start_helper FILE DIRECTORY: loads a snapshot. SAVE replaces the link, so the original stays as it is.
start_helper() {
  ln -sf "$(realpath "$1")" "$2/part.rdb"
  become_helper --dir "$2" </dev/null >"$work/helper.log" 2>&1 &
  helper_pid=$!
  guard_helper "$(transfer_seconds "$1")" </dev/null >/dev/null 2>&1 &
  guard_pid=$!
  until helper dbsize </dev/null >/dev/null 2>&1; do
    kill -0 "$helper_pid" 2>/dev/null || refuse "a temporary redis-server could not load $1: $(tail -n 3 "$work/helper.log")"
    sleep 0.2
  done
}

# keep_slots: reads slot numbers, and deletes all other keys from the temporary server.
keep_slots() {
  helper -x eval '
    local wanted = {}
    for slot in string.gmatch(ARGV[1], "%d+") do wanted[tonumber(slot)] = true end

    -- The slot of a key is the CRC16 of its hash tag, or else of the whole key, modulo 16384.
    local remainders = {}
    for byte = 0, 255 do
      local crc = byte * 256
      for _ = 1, 8 do crc = bit.bxor(crc * 2, crc >= 0x8000 and 0x11021 or 0) end
      remainders[byte] = crc
    end
    local function slot_of(key)
      local tag = string.match(key, "^[^{]*{([^}]+)}") or key
      local crc = 0
      for at = 1, #tag do
        crc = bit.bxor(crc % 256 * 256, remainders[bit.bxor(bit.rshift(crc, 8), string.byte(tag, at))])
      end
      return crc % 16384
    end

    local cursor = "0"
    repeat
      local page = redis.call("SCAN", cursor, "COUNT", 1000)
      cursor = page[1]
      for _, key in ipairs(page[2]) do
        if not wanted[slot_of(key)] then redis.call("DEL", key) end
      end
    until cursor == "0"
    return redis.call("DBSIZE")' 0
}

# extract_slots SET SLOTS DIRECTORY: writes DIRECTORY/extracted.rdb with all keys of the set that belong to SLOTS. It loads
# one shard at a time. Sets `extracted_memory` to an estimate of the bytes that these keys need in memory.
extract_slots() {
  say "$2" | each_slot | sort -u >"$work/wanted"
  grep '"slots":' "$1/manifest.json" >"$work/entries" || refuse "$1/manifest.json lists no shard"
  manifest_value slots <"$work/entries" | each_slot | sort >"$work/saved"
  [ -z "$(uniq -d "$work/saved")" ] || refuse "$1/manifest.json gives one slot to two shards"
  [ -z "$(comm -23 "$work/wanted" "$work/saved")" ] || refuse "$1 lacks some of the slots $2"

  extracted_memory=0
  : >"$3/extracted.rdb"
  while read -r entry; do
    say "$entry" | manifest_value slots | each_slot | sort | comm -12 - "$work/wanted" >"$work/shared"
    [ -s "$work/shared" ] || continue
    verify_entry "$1" "$entry"
    needed=$(saved_memory)
    spare=$(spare_memory)
    if [ -n "$needed" ] && [ -n "$spare" ] && [ "$needed" -gt "$spare" ]; then
      refuse "loading $file takes $((needed / 1048576)) MiB, and $((spare / 1048576)) MiB are free here." \
        "On a machine with more memory, run: extract.sh SET $2 DIRECTORY. Then restore DIRECTORY."
    fi
    append_part "$file" "$3"
  done <"$work/entries"
  # The end marker, and a checksum of zero, which Redis reads as "none".
  printf '\377\0\0\0\0\0\0\0\0' >>"$3/extracted.rdb"
  snapshot "$3/extracted.rdb" || refuse "Redis could not load the extracted keys: $why"
}

# append_part FILE DIRECTORY: adds the keys of the shared slots. A snapshot is a list of records between nine bytes of header
# and nine bytes of trailer, so the records of several snapshots can follow each other.
append_part() {
  start_helper "$1" "$2"
  kept=$(keep_slots <"$work/shared") || refuse "cannot filter $1: $(tail -n 3 "$work/helper.log")"
  used=$(helper_memory)
  [ -n "$used" ] || refuse "the temporary redis-server has stopped: $(tail -n 3 "$work/helper.log")"
  extracted_memory=$((extracted_memory + used))
  first_byte=1
  if [ -s "$2/extracted.rdb" ]; then
    first_byte=10
    # Every shard has the same function libraries, and Redis refuses to load a library twice.
    helper function flush </dev/null >/dev/null || refuse "cannot filter $1: $(tail -n 3 "$work/helper.log")"
  fi
  helper save </dev/null >/dev/null || refuse "cannot write to $2: $(tail -n 3 "$work/helper.log")"
  stop_helper
  head -c "$(($(wc -c <"$2/part.rdb") - 9))" "$2/part.rdb" | tail -c "+$first_byte" >>"$2/extracted.rdb"
  rm "$2/part.rdb"
  say "${1##*/}: $kept keys in $(($(wc -l <"$work/shared"))) slots"
}

work=$(mktemp -d)
trap 'stop_helper; rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
mkdir "$directory"
extract_slots "$set_dir" "$slots" "$directory"

file=$directory/extracted.rdb
printf '{"shards": [\n  {"slots": "%s", "file": "extracted.rdb", "memory": %s, "sha256": "%s"}\n]}\n' \
  "$slots" "$extracted_memory" "$(sha256sum <"$file" | cut -d ' ' -f 1)" >"$directory/manifest.json"
say "done: $directory"
