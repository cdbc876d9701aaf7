#!/usr/bin/env bash
# Logical dumps of PostgreSQL main, kept outside its provider.
#
#   dump                     dump the database of POSTGRES_MAIN_DUMP_URL to every destination
#   test                     restore the newest dump of each destination into a scratch server, and run the data checks
#   list                     print the times of the complete dumps
#   fetch DIRECTORY [TIME]   download the newest dump that began by TIME (UTC: 2030-01-31T14:05:00Z) into a new directory
#   restore [TIME]           load that dump into the empty database of TARGET_URL, in one transaction
#
# FROM names the place to read. It needs rclone, curl, openssl and PostgreSQL 17 or later.
# --dry-run, with any command, says what it would do and changes nothing.
set -euo pipefail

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
case ${1:-}:$# in
    dump:1 | test:1 | list:1 | fetch:[23] | restore:[12]) ;;
    *) misused 'expected dump, test, list, fetch or restore, with its arguments' ;;
esac

# require_version MINIMUM COMMAND...: fails if the program is missing, or the command prints a version below MINIMUM.
# A wrapper that prints no version passes, because a doubt must stop no backup and no restore.
require_version() (
  minimum=$1 found=none
  shift
  if command -v "$1" >/dev/null; then
    found=$("$@" 2>/dev/null </dev/null | awk -v minimum="$minimum" '
      !seen && match($0, /[0-9]+(\.[0-9]+)+/) { seen = substr($0, RSTART, RLENGTH) }
      END {
        split(seen, have, "."); split(minimum, want, ".")
        for (i = 1; i < 3 && have[i] + 0 == want[i] + 0; i++) continue
        if (have[i] + 0 < want[i] + 0) print seen
      }') || :
  fi
  [ -n "$found" ] || exit 0
  echo "${0##*/}: install $1 $minimum or later; found $found" >&2
  exit 1
)

require_version 4.4 "$BASH" --version
require_version 1.53 rclone version

umask 077
export TZ=UTC LC_ALL=C
say() { printf '%s\n' "$*" >&2; }
fail() { say "${0##*/}: $*"; exit 1; }
work=$(mktemp -d)
trap 'rm -rf -- "$work"' EXIT
trap 'exit 1' INT TERM

# Copies are named after the time at which they began, so that names sort by age.
stamp() { printf '%(%Y%m%dT%H%M%SZ)T' "$1"; }
began=$(date +%s)
now=$(stamp "$began") expired=$(stamp $((began - 2592000)))
# moment [TIME]: the name that a copy made at TIME would have. Without TIME it sorts after all.
moment() {
    local name=${1:-9999-12-31T23:59:59Z}
    name=${name//[-:]/}
    [[ $name =~ ^[0-9]{8}T[0-9]{6}Z$ ]] || fail "write the time in UTC, as in 2030-01-31T14:05:00Z"
    echo "$name"
}

# rclone takes all its settings from the environment. Under KMS an ETag is no checksum, so it must not compare the two.
export RCLONE_CONFIG=/dev/null RCLONE_IGNORE_CHECKSUM=true RCLONE_S3_USE_MULTIPART_ETAG=false RCLONE_S3_NO_CHECK_BUCKET=true
# Opt-in regions refuse the tokens of the global STS, which also fails with us-east-1.
export AWS_STS_REGIONAL_ENDPOINTS=regional
# These limits count only time without progress. With rclone's defaults, a store that hangs would hold up the others for hours.
export RCLONE_CONTIMEOUT="${RCLONE_CONTIMEOUT:-20s}" RCLONE_TIMEOUT="${RCLONE_TIMEOUT:-1m}"
export RCLONE_LOW_LEVEL_RETRIES="${RCLONE_LOW_LEVEL_RETRIES:-3}" RCLONE_RETRIES="${RCLONE_RETRIES:-2}"

# The AWS CLI and the rclone of Debian 12 cannot ask the agent of EKS Pod Identity, but they can run a program that does. They
# run it again when its answer expires. Keys and a web identity still come first.
if [ -n "${AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE:-}" ] && [ -z "${AWS_CONFIG_FILE:-}" ] && command -v curl >/dev/null; then
  cat >"$work/pod-identity.sh" <<'END'
set -eu
answer=$(printf 'Authorization: %s\n' "$(cat "$AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE")" |
  curl --silent --show-error --fail --globoff --noproxy '*' --max-time 10 --retry 2 --header @- "$AWS_CONTAINER_CREDENTIALS_FULL_URI")
printf '%s\n' "$answer" | sed '1s/^[{]/& "Version": 1,/; s/"Token"/"SessionToken"/'
END
  printf '[default]\ncredential_process = sh %s\n' "$work/pod-identity.sh" >"$work/aws-config"
  export AWS_CONFIG_FILE="$work/aws-config"
fi

# remote NAME SETTING=VALUE...: a store that speaks S3. A RCLONE_CONFIG_NAME_SETTING that you have set yourself wins.
remote() {
    local setting variable
    for setting in TYPE=s3 "${@:2}"; do
        variable=RCLONE_CONFIG_${1^^}_${setting%%=*}
        [ -n "${!variable:-}" ] || [ -z "${setting#*=}" ] || export "$variable=${setting#*=}"
    done
}
# The places that hold copies. Without its keys, a place takes your own AWS credentials.
declare -A path
remote store1 ENV_AUTH=true PROVIDER=AWS ACL=bucket-owner-full-control REGION=us-west-2
path[offsite]=store1:agentmesh-offsite/agentmesh/postgres-main
destinations=(offsite)
from=${FROM:-${destinations[0]}}
[ -n "${path[$from]:-}" ] || fail "FROM must be one of: ${!path[*]}"

# push LABELS METRIC VALUE...: tells the Pushgateway. A job that fails pushes nothing, so its metric ages and an alert fires.
gateway=http://pushgateway.monitoring.agentmesh.com:9091
gateway=${PUSHGATEWAY_URL:-$gateway}
push() {
    [ -n "$gateway" ] || return 0
    printf '%s %s\n' "${@:2}" | curl --fail --silent --show-error --max-time 10 --retry 3 --data-binary @- "$gateway"/metrics/job/export/namespace/agentmesh/cluster/main"$1" ||
        say "warning: the Pushgateway did not take the result, so an alert will fire"
}

# stamps DIRECTORY: the copies in it, the oldest first.
stamps() { rclone lsf --dirs-only --dir-slash=false "$1" | sed -n '/^[0-9]\{8\}T[0-9]\{6\}Z$/p' | sort; }
# expire DIRECTORY: deletes what is older than the retention. It runs only after a new copy is complete.
expire() {
    local names name
    names=$(stamps "$1") || say "warning: could not list $1, so old copies may stay"
    for name in $names; do
        [[ $name < $expired ]] || continue
        rclone delete "$1/$name" || say "warning: could not delete $1/$name"
    done
}
# to_each FUNCTION: one place that fails does not keep the copy from the others.
to_each() {
    local place number=0 failed=()
    would "write a new copy to each of these places: ${destinations[*]}" "delete what they keep from before $expired"
    for place in "${destinations[@]}"; do
        number=$((number + 1))
        if "$1" "$place"; then
            say "copied to ${path[$place]}"
            push /type/dump/repo/"$number" hagen_backup_last_success_timestamp_seconds "$began"
        else
            failed+=("$place")
        fi
    done
    [ -z "${failed[*]}" ] || fail "no new copy in: ${failed[*]}"
}

# The variable that holds the passphrase of each place, if it has one.
declare -A passphrase=([offsite]='')
# A copy is a directory of files. SHA256SUMS is written last, so a copy without it is incomplete and never used.
cipher() { openssl enc -aes-256-cbc -pbkdf2 -iter 600000 -pass "env:$1" "${@:2}"; }
# upload PLACE: stores the files of $work/new.
upload() {
    local key=${passphrase[$1]} source=$work/new file
    if [ -n "$key" ]; then
        [ -n "${!key:-}" ] || { say "$key is not set"; return 1; }
        source=$work/sealed
        mkdir -p "$source"
        for file in "$work"/new/*; do cipher "$key" -in "$file" -out "$source/${file##*/}" || return 1; done
    fi
    # The sums are those of the stored files. Those of plain secrets would let a reader of the bucket test guesses.
    (cd "$source" && sha256sum -- *) > "$work/SHA256SUMS" &&
        rclone copy --immutable "$source" "${path[$1]}/$now" &&
        rclone copyto "$work/SHA256SUMS" "${path[$1]}/$now/SHA256SUMS" &&
        expire "${path[$1]}"
}
# list PLACE: the complete copies, the oldest first.
list() { rclone lsf --recursive --files-only "${path[$1]}" | sed -n 's|^\([0-9]\{8\}T[0-9]\{6\}Z\)/SHA256SUMS$|\1|p' | sort; }
# pick PLACE [TIME]: leaves the name of the newest complete copy that began by TIME in $taken.
pick() {
    local key=${passphrase[$1]} limit
    limit=$(moment "${2:-}")
    taken=$(list "$1" | awk -v limit="$limit" '$0 <= limit { last = $0 } END { print last }')
    [ -n "$taken" ] || fail "${path[$1]} has no complete copy${2:+ from before $2}"
    [ -z "$key" ] || [ -n "${!key:-}" ] || fail "$key is not set"
}
# fetch PLACE DIRECTORY [TIME]: downloads that copy, checks it and decrypts it.
fetch() {
    local key=${passphrase[$1]} file
    pick "$1" "${3:-}"
    would "download $taken from $1 into $2"
    mkdir -- "$2"
    rclone copy "${path[$1]}/$taken" "$2"
    (cd "$2" && sha256sum --check --quiet SHA256SUMS >&2) || fail "$taken is damaged; name an earlier time, or another place in FROM"
    rm -- "$2/SHA256SUMS"
    for file in "$2"/*; do
        [ -n "$key" ] || break
        cipher "$key" -d -in "$file" -out "$file.plain" || fail "$key does not open $taken"
        mv -- "$file.plain" "$file"
    done
    say "fetched $taken from $1"
}

PATH=${PG_BIN:-/usr/lib/postgresql/17/bin}:$PATH
case $1 in
    dump) require_version 17 pg_dump --version ;;
    test) require_version 17 initdb --version ;;
    restore) require_version 17 pg_restore --version ;;
esac
export PGSSLMODE=${PGSSLMODE:-require} PGCONNECT_TIMEOUT=20
# The provider creates the first schemas, and only their rows are yours. The others hold nothing that a restore could load.
shared='auth|storage|supabase_functions'
omitted='_analytics|_realtime|_supavisor|cron|extensions|graphql|graphql_public|net|pgbouncer|pgsodium|pgsodium_masks|realtime|vault'

# while_growing SECONDS FILE COMMAND…: ends the program once FILE has not grown for that time, or when this script has ended.
# A frozen server closes no connection, so a client would wait for ever, and a fixed limit would cut off a long transfer.
while_growing() {
  growing_status=0
  sh -c '
    script=$1 patience=$2 file=$3 size= still=0
    shift 3
    while sleep 1 && kill -0 $$; do
      before=$size
      size=$(wc -c <"$file")
      if [ "$size" = "$before" ]; then still=$((still + 1)); else still=0; fi
      if [ "$still" -ge "$patience" ] || ! kill -0 "$script"; then kill -KILL $$; fi
    done >/dev/null 2>&1 &
    exec "$@"
  ' sh "$$" "$@" || growing_status=$?
  [ "$growing_status" != 137 ] || echo "$3 made no progress for ${1}s, or was killed" >&2
  return "$growing_status"
}

# kept_alive URL: adds the settings with which a client notices within two minutes that its server is gone.
kept_alive() {
    local settings='keepalives_idle=60&keepalives_interval=10&keepalives_count=6'
    case $1 in
        *keepalives*) printf %s "$1" ;;
        *://*\?*) printf %s "$1&$settings" ;;
        *://*) printf %s "$1?$settings" ;;
        *) printf %s "$1" ;;
    esac
}
psql=(psql --no-psqlrc --quiet --no-align --tuples-only --set=ON_ERROR_STOP=1)
# sql URL ARGUMENT…: for work that may be silent for long, such as the build of an index.
sql() { "${psql[@]}" --dbname="$(kept_alive "$1")" "${@:2}"; }
# ask URL ARGUMENT…: for a query of the catalog.
ask() { while_growing 300 /dev/null "${psql[@]}" --dbname="$1" "${@:2}"; }
own_tables() {
    ask "$1" --set=others="^(pg_.*|information_schema|$shared|$omitted)$" <<'SQL'
SELECT count(*) FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
WHERE c.relkind IN ('r', 'p') AND n.nspname !~ :'others'
  AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')
SQL
}

dump() {
    local variable=POSTGRES_MAIN_DUMP_URL url tables
    url=${!variable:-}
    [ -n "$url" ] || fail "$variable is not set"
    tables=$(own_tables "$url")
    # Dumps of an emptied database would, in time, push out every good one.
    [ "$tables" -gt 0 ] || fail "the database has no table; the previous dumps stay"
    would "dump $tables tables to each of these places: ${destinations[*]}" "delete the dumps there from before $expired"
    mkdir "$work/new"
    # Before its first byte, pg_dump reads the catalog and may wait for locks.
    while_growing 1800 "$work/new/database.dump" \
        pg_dump --dbname="$(kept_alive "$url")" --format=custom --no-subscriptions --lock-wait-timeout=10min ${omitted:+"--exclude-schema=$omitted"} \
        --file="$work/new/database.dump" || fail "pg_dump failed; the previous dumps stay"
    # Grants and policies name roles, which no dump contains.
    ask "$url" > "$work/new/roles.sql" <<'SQL'
SELECT format('SELECT %L WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = %L) \gexec', format('CREATE ROLE %I NOLOGIN', rolname), rolname)
FROM pg_roles WHERE rolname !~ '^pg_' AND (rolname = current_user OR oid IN
  (SELECT refobjid FROM pg_shdepend WHERE dbid = (SELECT oid FROM pg_database WHERE datname = current_database())))
SQL
    to_each upload
}

# present URL: what the target has already, in the words of the dump's table of contents.
present() {
    ask "$1" <<'SQL'
SELECT 'SCHEMA - ' || nspname FROM pg_namespace
UNION ALL SELECT 'EXTENSION - ' || name FROM pg_available_extensions
UNION ALL SELECT 'PUBLICATION - ' || pubname FROM pg_publication
UNION ALL SELECT concat_ws(' ', 'POLICY', schemaname, tablename, policyname) FROM pg_policies
UNION ALL SELECT concat_ws(' ', 'TRIGGER', relnamespace::regnamespace, relname, tgname) FROM pg_trigger JOIN pg_class c ON c.oid = tgrelid
UNION ALL SELECT concat_ws(' ', 'TABLE DATA', relnamespace::regnamespace, relname) FROM pg_class WHERE relkind = 'r' AND has_table_privilege(oid, 'INSERT')
UNION ALL SELECT concat_ws(' ', 'SEQUENCE SET', relnamespace::regnamespace, relname) FROM pg_class WHERE relkind = 'S' AND has_table_privilege(oid, 'UPDATE')
UNION ALL SELECT 'USER ' || current_user
SQL
}

# choose PRESENT: keeps the entries of a table of contents that the target needs and allows.
choose() {
    awk -v shared="^($shared)$" -v omitted="^($omitted)$" '
        function skip(why) { print "left out, " why ": " entry > "/dev/stderr" }
        function theirs(name) { return name ~ shared && ("SCHEMA - " name) in has }
        NR == FNR { has[$0]; next }
        /^;/ { next }
        {
            entry = $0; sub(/^[0-9]+; [0-9]+ [0-9]+ /, "", entry); sub(/ [^ ]*$/, "", entry)
            words = split(entry, word, " ")
            for (at = 1; at < words && word[at] ~ /^[A-Z]+$/; at++) continue
            schema = word[at]
            if (entry ~ /^(SCHEMA -|(ACL|COMMENT) - SCHEMA) /) schema = word[words]
        }
        schema ~ omitted || entry ~ /^COMMENT - (EXTENSION|SCHEMA|EVENT TRIGGER) / { next }
        entry ~ /^EVENT TRIGGER / { skip("only a superuser may create it"); next }
        entry ~ /^EXTENSION / && !(entry in has) { skip("the server lacks it"); next }
        entry ~ /^(SCHEMA|PUBLICATION|TRIGGER|POLICY) / && entry in has { next }
        entry ~ /^DEFAULT ACL / && !(("USER " $NF) in has) { next }
        theirs(schema) && entry ~ /^(TABLE DATA|SEQUENCE SET) / {
            if (entry ~ /migrations$/) next
            if (entry in has) print; else skip("the target does not take it")
            next
        }
        !theirs(schema) || entry ~ /^(TRIGGER|POLICY) /' "$1" -
}

# empty URL: fails unless that database has no table.
empty() {
    local tables
    tables=$(own_tables "$1")
    [ "$tables" = 0 ] || fail "the target has $tables tables already; restore only into an empty database"
}

# load DIRECTORY URL: the user of the URL owns all that is restored. COMMIT follows only a complete dump.
load() {
    empty "$2"
    present "$2" > "$work/present"
    pg_restore --list "$1/database.dump" | choose "$work/present" > "$work/chosen"
    {
        echo 'BEGIN;'
        cat "$1/roles.sql"
        if grep -qx 'SCHEMA - auth' "$work/present"; then
            # The provider's tables have their foreign keys and triggers already.
            echo 'SET LOCAL session_replication_role = replica;'
            # A new project opens each new table to the API. The dump grants what was granted, and sets these defaults again.
            printf 'ALTER DEFAULT PRIVILEGES IN SCHEMA public REVOKE ALL ON %s FROM anon, authenticated, service_role;\n' TABLES SEQUENCES FUNCTIONS
        else
            echo 'CREATE SCHEMA IF NOT EXISTS extensions;'
        fi
        pg_restore --no-owner --no-tablespaces --use-list="$work/chosen" --file=- "$1/database.dump" && echo 'COMMIT;'
    } | sql "$2" --output=/dev/null || fail "the restore failed, and the target is unchanged"
    sql "$2" --command='SET client_min_messages = error' --command=ANALYZE
}

# holds NAME SQL: a data check of the blueprint.
holds() {
    local answer
    answer=$(PGOPTIONS="-c default_transaction_read_only=on -c hagen.moment=$taken" sql "$scratch" --command="$2") || fail "the check $1 failed on $taken"
    [ "$answer" = t ] || fail "the check $1 is not true on $taken"
    say "the check $1 holds"
}

# The restore builds every index and validates every constraint. The scratch server has no TCP port.
rehearse() {
    local place start longest=0 scratch="host=$work user=postgres dbname=postgres port=5432"
    would "restore the newest dump of each of these places into a scratch server, and run the data checks: ${destinations[*]}"
    trap 'pg_ctl --pgdata="$work/data" --mode=immediate --silent stop 2>/dev/null || true; rm -rf -- "$work"' EXIT
    for place in "${destinations[@]}"; do
        initdb --pgdata="$work/data" --username=postgres --auth=trust --encoding=UTF8 --no-sync > /dev/null
        pg_ctl --pgdata="$work/data" --log="$work/log" --silent --wait start --options="-c listen_addresses= -p 5432 -k '$work' -c max_wal_size=4GB"
        start=$SECONDS
        fetch "$place" "$work/dump"
        load "$work/dump" "$scratch"
        longest=$((SECONDS - start > longest ? SECONDS - start : longest))
        sql "$scratch" --command="SELECT format('%s: %s rows', relid::regclass, n_live_tup) FROM pg_stat_user_tables ORDER BY 1"
        holds has-agents 'SELECT count(*) > 0 FROM public.agents'
        holds has-flags 'SELECT count(*) > 0 FROM public.config_flags'
        pg_ctl --pgdata="$work/data" --mode=immediate --silent --wait stop
        rm -rf -- "$work/data" "$work/dump"
    done
    say "the restore took ${longest}s here; over the network to a provider it takes longer"
    push "" hagen_restore_verified_timestamp_seconds "$(date +%s)"
    push /drill/restore hagen_drill_last_success_timestamp_seconds "$(date +%s)" hagen_drill_duration_seconds "$longest"
}

case ${1:-}:$# in
    dump:1) dump ;;
    test:1) rehearse ;;
    list:1) list "$from" ;;
    fetch:[23]) fetch "$from" "${@:2}" ;;
    restore:[12])
        [ -n "${TARGET_URL:-}" ] || fail "TARGET_URL is not set"
        if [ "$dry_run" = yes ]; then
            pick "$from" "${2:-}"
            empty "$TARGET_URL"
            would "load $taken from $from into the database of TARGET_URL"
        fi
        fetch "$from" "$work/dump" "${2:-}"
        load "$work/dump" "$TARGET_URL"
        say "restored $taken; every write after that time is missing"
        ;;
esac
