# PostgreSQL backups: scheduled pgBackRest jobs (times in UTC). Each job acts as the repository host. It reads the data through
# the pgBackRest server of each member and writes to the object stores.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: postgres-main-backup
  namespace: store
  labels:
    app.kubernetes.io/component: job
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: pgbackrest
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  # The identity of the jobs at the object stores.
  annotations:
    hagen.dev/epoch: '0'
    eks.amazonaws.com/role-arn: arn:aws:iam::204817395516:role/store-backup
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: postgres-main-backup
  namespace: store
  labels:
    app.kubernetes.io/component: job
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: pgbackrest
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
    kustomize.toolkit.fluxcd.io/substitute: disabled
data:
  pgbackrest.conf: |
    [global]
    # near
    repo1-path=/store/pgbackrest
    repo1-type=s3
    repo1-s3-bucket=store-backups-east
    repo1-s3-endpoint=s3.eu-central-1.amazonaws.com
    repo1-s3-region=eu-central-1
    repo1-s3-key-type=web-id
    repo1-retention-full-type=time
    repo1-retention-full=30
    repo1-bundle=y
    # far
    repo2-path=/store/pgbackrest
    repo2-type=s3
    repo2-s3-bucket=store-backups-west
    repo2-s3-endpoint=s3.eu-west-1.amazonaws.com
    repo2-s3-region=eu-west-1
    repo2-s3-key-type=web-id
    repo2-retention-full-type=time
    repo2-retention-full=30
    repo2-bundle=y
    repo2-cipher-type=aes-256-cbc
    # The default of one process is almost never enough (F-PG-14).
    process-max=4
    compress-type=zst
    compress-level=3
    # Force a checkpoint instead of waiting for the next one.
    start-fast=y
    lock-path=/tmp/pgbackrest
    log-level-console=info
    log-level-file=off

    # All members are listed. The current primary starts and ends a backup, and the script chooses the member to read from.
    # The members hold the lock, so only one job runs at a time.
    [main]
    pg1-host=postgres-main-0.postgres-main-members.store.svc.cluster.local
    pg1-host-type=tls
    pg1-host-port=8432
    pg1-host-cert-file=/etc/pgbackrest/tls/tls.crt
    pg1-host-key-file=/etc/pgbackrest/tls/tls.key
    pg1-host-ca-file=/etc/pgbackrest/tls/ca.crt
    pg1-host-config=/etc/patroni/pgbackrest.conf
    pg1-path=/var/lib/postgresql/16/main
    pg1-port=5432
    pg1-socket-path=/run/postgresql
    pg1-user=postgres
    pg2-host=postgres-main-1.postgres-main-members.store.svc.cluster.local
    pg2-host-type=tls
    pg2-host-port=8432
    pg2-host-cert-file=/etc/pgbackrest/tls/tls.crt
    pg2-host-key-file=/etc/pgbackrest/tls/tls.key
    pg2-host-ca-file=/etc/pgbackrest/tls/ca.crt
    pg2-host-config=/etc/patroni/pgbackrest.conf
    pg2-path=/var/lib/postgresql/16/main
    pg2-port=5432
    pg2-socket-path=/run/postgresql
    pg2-user=postgres
    pg3-host=postgres-main-2.postgres-main-members.store.svc.cluster.local
    pg3-host-type=tls
    pg3-host-port=8432
    pg3-host-cert-file=/etc/pgbackrest/tls/tls.crt
    pg3-host-key-file=/etc/pgbackrest/tls/tls.key
    pg3-host-ca-file=/etc/pgbackrest/tls/ca.crt
    pg3-host-config=/etc/patroni/pgbackrest.conf
    pg3-path=/var/lib/postgresql/16/main
    pg3-port=5432
    pg3-socket-path=/run/postgresql
    pg3-user=postgres
  verify.conf: |
    [global]
    # near
    repo1-path=/store/pgbackrest
    repo1-type=s3
    repo1-s3-bucket=store-backups-east
    repo1-s3-endpoint=s3.eu-central-1.amazonaws.com
    repo1-s3-region=eu-central-1
    repo1-s3-key-type=web-id
    repo1-retention-full-type=time
    repo1-retention-full=30
    repo1-bundle=y
    # far
    repo2-path=/store/pgbackrest
    repo2-type=s3
    repo2-s3-bucket=store-backups-west
    repo2-s3-endpoint=s3.eu-west-1.amazonaws.com
    repo2-s3-region=eu-west-1
    repo2-s3-key-type=web-id
    repo2-retention-full-type=time
    repo2-retention-full=30
    repo2-bundle=y
    repo2-cipher-type=aes-256-cbc
    process-max=4
    # `pgbackrest restore` makes PostgreSQL fetch WAL with this command. PostgreSQL would take a failed fetch for the end of the archive,
    # and open the database without the later writes (F-PG-22). So a fetch that fails is repeated without the queue, which can miss a
    # file where the timeline changes (F-PG-23). If that fails too, status 255 stops the restore. Status 1 means that there is no such file.
    cmd=fetch() { pgbackrest --archive-timeout=10 "$@"; status=$?; if [ $status -gt 1 ]; then pgbackrest --no-archive-async "$@"; status=$?; fi; [ $status -le 1 ] || status=255; return $status; }; fetch
    lock-path=/tmp/pgbackrest
    spool-path=/tmp/spool
    log-level-console=info
    log-level-file=off

    [main]
    pg1-path=/restore/data
  push.sh: |
    #!/bin/sh
    set -eu
    # Reports the result of a job for the alerts: push METRIC LABELS [GAUGE VALUE], with the labels as a path (`/type/full`).
    push() {
        [ -n "${PUSH:-}" ] || return 0
        # POST replaces the metrics with these names and labels. A failed job pushes nothing, so the metrics age.
        { printf '%s %s\n' "$1" "$(date -u +%s)"; [ $# -lt 4 ] || printf '%s %s\n' "$3" "$4"; } |
            curl --fail --silent --show-error --max-time 10 --retry 3 --data-binary @- \
                "$PUSH$2"
    }
  backup.sh: |
    #!/bin/bash
    # Takes one backup of type $TYPE into each repository.
    set -euo pipefail
    # shellcheck source=/dev/null
    . /etc/pgbackrest/job/push.sh
    /etc/pgbackrest/job/versions.sh || echo "trying the backup anyway" >&2
    # If two backups start together, let the full one go first.
    [ "$TYPE" = full ] || sleep 30
    # A member without a pod has no address. Ask several times, because a new pod's first requests may be refused.
    has_address() {
        for _ in 1 2 3; do
            if getent ahosts "$1" >/dev/null; then return 0; fi
            sleep 2
        done
        return 1
    }
    # In every command, pgBackRest would wait a minute for each such member. After a restore, the standbys wait for this backup.
    sed '/^pg[0-9]*-/d' "$PGBACKREST_CONFIG" >/tmp/members.conf
    printf '\n[%s]\n' "$STANZA" >>/tmp/members.conf
    listed=0
    while read -r option host; do
        if has_address "$host"; then
            listed=$((listed + 1))
            sed -n "s/^$option-/pg$listed-/p" "$PGBACKREST_CONFIG" >>/tmp/members.conf
        else
            echo "$host has no address, and is left out" >&2
        fi
    done < <(sed -n 's/^\(pg[0-9]*\)-host=/\1 /p' "$PGBACKREST_CONFIG")
    [ "$listed" = 0 ] || export PGBACKREST_CONFIG=/tmp/members.conf
    # Does nothing if the stanza exists, and refuses if it belongs to another cluster.
    pgbackrest --stanza="$STANZA" stanza-create || echo "stanza-create failed; trying the backup anyway" >&2
    failed=0
    for repository in $REPOSITORIES; do
        # One unreachable store must not stop the backup to the others. Try $SOURCES in order: if no standby responds, or it lags
        # too much, read the primary. A backup matters more than the load that it causes.
        for source in $SOURCES; do
            case $source in
                standby) export PGBACKREST_BACKUP_STANDBY=y ;;
                *) export PGBACKREST_BACKUP_STANDBY=n ;;
            esac
            while true; do
                code=0
                pgbackrest --stanza="$STANZA" --repo="$repository" --type="$TYPE" backup 2>&1 | tee /tmp/backup.log || code=$?
                # If another backup holds the members' lock, a full backup waits. Other types are skipped.
                # Match this exact text: an unwritable lock file gives a similar error but never clears.
                if [ "$code" = 0 ] || ! grep -q 'is another pgBackRest process running' /tmp/backup.log; then
                    break
                fi
                if [ "$TYPE" != full ]; then
                    echo "repository $repository: a backup runs already, this one is not needed"
                    continue 3
                fi
                sleep 60
            done
            if [ "$code" = 0 ]; then
                echo "repository $repository: files read from a $source"
                break
            fi
            echo "repository $repository: pgbackrest ended with status $code, reading from a $source" >&2
        done
        if [ "$code" = 0 ]; then
            told=()
            case $SOURCES/$source in
                standby*/standby) told=("$METRIC_STANDBY" 1) ;;
                # A backup from the primary is valid, but report it because it adds load there.
                standby*) told=("$METRIC_STANDBY" 0) ;;
            esac
            push "$METRIC_BACKUP" "/repo/$repository/type/$TYPE" "${told[@]}" || failed=1
        else
            failed=1
        fi
    done
    exit "$failed"
  versions.sh: |
    #!/bin/sh
    # Fails if the image's pgBackRest is too old for the repositories.
    set -eu
    complain() {
        echo "$*" >&2
        exit 1
    }

    # version PROGRAM ARGUMENT: prints the version that the program reports.
    version() { "$@" 2>&1 | grep -Eo '[0-9]+(\.[0-9]+)+' | head -n 1; }
    # older HAS LEAST: succeeds if version HAS is older than LEAST.
    older() {
        awk -v has="$1" -v least="$2" 'BEGIN {
            split(has, h, "."); n = split(least, l, ".")
            for (i = 1; i <= n; i++) if (h[i] + 0 != l[i] + 0) exit !(h[i] + 0 < l[i] + 0)
            exit 1
        }'
    }
    # at_least LEAST NAME WHY PROGRAM ARGUMENT: checks the version. Skips a program that is not installed.
    at_least() {
        least=$1 name=$2 why=$3
        shift 3
        command -v "$1" >/dev/null || return 0
        has=$(version "$@") || has=
        if [ -z "$has" ]; then
            complain "$name does not report its version ($*); $least or newer is needed: $why"
        elif older "$has" "$least"; then
            complain "$name $has is installed, and $least or newer is needed: $why"
        fi
    }

    at_least 2.37 pgBackRest 'older versions lack the TLS server that backups use to read a standby' pgbackrest version
  verify.sh: |
    #!/bin/bash
    # Restores each repository to a random moment. Starts PostgreSQL on the copy without a TCP port, reads every row of every database,
    # runs the data checks, and reports the duration. The running cluster is not affected (R-BK-13).
    set -euo pipefail
    # shellcheck source=/dev/null
    . /etc/pgbackrest/job/push.sh
    umask 077
    data=/restore/data socket=/tmp/drill port=5432 user=postgres bin=${BIN:?}
    read -r -a repositories <<< "${REPOSITORIES:?}"
    say() { printf '%s\n' "$*"; }
    fail() { printf 'verify.sh: %s\n' "$*" >&2; exit 1; }
    complain() { fail "$@"; }

    # version PROGRAM ARGUMENT: prints the version that the program reports.
    version() { "$@" 2>&1 | grep -Eo '[0-9]+(\.[0-9]+)+' | head -n 1; }
    # older HAS LEAST: succeeds if version HAS is older than LEAST.
    older() {
        awk -v has="$1" -v least="$2" 'BEGIN {
            split(has, h, "."); n = split(least, l, ".")
            for (i = 1; i <= n; i++) if (h[i] + 0 != l[i] + 0) exit !(h[i] + 0 < l[i] + 0)
            exit 1
        }'
    }
    # at_least LEAST NAME WHY PROGRAM ARGUMENT: checks the version. Skips a program that is not installed.
    at_least() {
        least=$1 name=$2 why=$3
        shift 3
        command -v "$1" >/dev/null || return 0
        has=$(version "$@") || has=
        if [ -z "$has" ]; then
            complain "$name does not report its version ($*); $least or newer is needed: $why"
        elif older "$has" "$least"; then
            complain "$name $has is installed, and $least or newer is needed: $why"
        fi
    }

    at_least 2.37 pgBackRest 'older versions lack the TLS server that backups use to read a standby' pgbackrest version

    # --- Choose the backup
    # pgBackRest would take the newest backup, on any timeline. PostgreSQL cannot start from a backup outside the requested history,
    # and by then the old data has been moved aside. So choose the backup here, before anything changes (F-PG-19).

    archives=archive/main

    # position X/Y: a position in WAL as a number.
    position() { printf '%d\n' "$((16#${1%/*} * 4294967296 + 16#${1#*/}))"; }

    # made: turns pgBackRest's JSON into one line per backup: repository, archive, timeline, end position, end time, label.
    made() {
        tr '{' '\n' | awk -F '"' '
            /^"id":[0-9]+,"repo-key":[0-9]+}/ {
                split($0, part, /[^0-9]+/)
                id = part[2]
                repository = part[3]
                if ($6 == "id" && id > newest[repository]) { newest[repository] = id; archive[repository] = $8 }
            }
            /^"start":"[0-9A-F]+","stop":"[0-9A-F]+"/ { timeline = substr($4, 1, 8); end = "-" }
            /"label":"/ { label = $0; sub(/.*"label":"/, "", label); sub(/".*/, "", label) }
            /^"start":"[0-9A-F]+\/[0-9A-F]+"/ { end = $8 }
            # Skip backups from before a major upgrade: they belong to another archive.
            /^"start":[0-9]+,"stop":[0-9]+}/ && id == newest[repository] {
                split($0, part, /[^0-9]+/)
                print repository, archive[repository], timeline, end, part[3], label
            }'
    }

    # histories REPOSITORY ARCHIVE: prints the numbers of all timelines except the first.
    histories() {
        local name names
        names=$(backrest --repo="$1" repo-ls --filter='^[0-9A-F]{8}[.]history$' "$archives/$2") || return 1
        for name in $names; do
            printf '%d\n' "$((16#${name%.history}))"
        done
    }

    # contains TIMELINE HISTORY PARENT POSITION: succeeds if the history of TIMELINE includes POSITION on timeline PARENT.
    contains() {
        local parent end
        [ "$1" != "$3" ] || return 0
        while read -r parent end _; do
            if [ "$parent" = "$3" ] && [ "$4" != - ] && [ "$(position "$4")" -le "$(position "$end")" ]; then return 0; fi
        done <<< "$2"
        return 1
    }

    # choose: adds the newest backup that can reach the target to `from`. Uses the first repository that has one.
    # If the target is a time or a position, `before` or `upto` holds it as a number.
    choose() {
        local option asked='' only='' named='' all repository archive timeline end time label known there='' wanted history found=''
        for option in "${from[@]}"; do
            case $option in
                PGBACKREST_TARGET_TIMELINE=*) asked=$((10#${option#*=})) ;;
                PGBACKREST_REPO=*) only=${option#*=} ;;
                PGBACKREST_SET=*) named=${option#*=} ;;
            esac
        done
        all=$(backrest --output=json info | made) || fail 'the repositories cannot be read'
        while read -r repository archive; do
            if [ -n "$only" ] && [ "$only" != "$repository" ]; then continue; fi
            known=$(histories "$repository" "$archive") || { say "repository $repository cannot be read" >&2; continue; }
            there+=" ${known//$'\n'/ }"
            # By default PostgreSQL follows the newest timeline.
            wanted=${asked:-$(sort -n <<< "1"$'\n'"$known" | tail -n 1)} history=''
            if grep -qx "$wanted" <<< "$known"; then
                history=$(backrest --repo="$repository" repo-get "$archives/$archive/$(printf %08X "$wanted").history") || continue
            elif [ "$wanted" != 1 ]; then
                continue
            fi
            while read -r _ _ timeline end time label; do
                if [ "${named:-$label}" = "$label" ] && [ "$time" -lt "${before:-$((time + 1))}" ] &&
                    { [ -z "${upto:-}" ] || [ "$(position "$end")" -le "$upto" ]; } && contains "$wanted" "$history" "$((16#$timeline))" "$end"; then
                    found=$label
                fi
            done < <(grep "^$repository " <<< "$all" | sort -n -k 5,5)
            [ -z "$found" ] || break
        done < <(cut -d ' ' -f 1,2 <<< "$all" | sort -n -u)
        case " 1$there " in
            *" ${asked:-1} "*) ;;
            *) refuse "there is no timeline $asked; available: 1$there" ;;
        esac
        if [ -z "$found" ]; then
            found="${target/#latest/the end of the archive}${asked:+ on timeline $asked}; --list shows all backups"
            if [ -n "$named" ]; then refuse "backup $named does not lead to $found"; else refuse "no backup leads to $found"; fi
        fi
        say "from backup $found in repository $repository, along timeline $wanted"
        [ -n "$named" ] || from+=(PGBACKREST_SET="$found")
    }

    # sound REPOSITORY: succeeds if all backup files and all WAL are intact. `verify` exits with 0 either way, so check its
    # output (F-PG-18). Try twice: a file that a running backup removes fails only the first try, but a damaged file fails both.
    sound() {
        local said try
        for try in 1 2; do
            said=$(backrest --repo="$1" --output=text --verbose verify) || said+="ended with status $?"
            printf '%s\n' "$said"
            if grep -qx 'status: ok' <<< "$said"; then return 0; fi
            [ "$try" = 2 ] || echo "repository $1: some files are damaged or missing; the script looks again"
        done
        return 1
    }

    backrest() { pgbackrest --stanza="$STANZA" "$@"; }
    refuse() { fail "$@"; }
    restore() { env "${from[@]}" pgbackrest --stanza="$STANZA" --delta --tablespace-map-all=/restore/tablespaces --archive-mode=off restore; }
    stop() {
        "$bin/pg_ctl" --pgdata="$data" --mode=immediate --wait stop
        rm -rf -- "${data:?}" "${socket:?}" /restore/tablespaces
    }

    # --- The restore drill

    # A frozen server accepts a connection and never answers. This limits the login of psql, pg_dump and pgBackRest.
    export PGCONNECT_TIMEOUT=30
    # briefly COMMAND...: for a call that a working server answers at once. With --foreground, Ctrl-C still reaches it.
    # shellcheck disable=SC2317  # not every script has such a call
    briefly() { timeout --foreground --verbose 120 "$@"; }

    # draw: picks a random moment between the oldest usable backup and now, and chooses the backup for it. To repeat a drill, set
    # HAGEN_MOMENT to the time that it printed.
    draw() {
        local known ends end now
        from=(PGBACKREST_REPO="$repository")
        known=$(backrest --repo="$repository" --output=json info) || fail "repository $repository cannot be read"
        newest=$({ grep -o '"max":"[0-9A-F]*"' <<< "$known" || true; } | tail -n 1 | cut -d '"' -f 4)
        mapfile -t ends < <(made <<< "$known" | awk '$6 ~ /F$/ { print $5 }' | sort -n)
        # Leave out the oldest of several full backups: it may expire during the drill.
        [ "${ends[2]:-}" = '' ] || ends=("${ends[@]:1}")
        now=$(date -u +%s)
        before=$((now + 1))
        for end in "${ends[@]}"; do
            # A backup on an abandoned timeline does not lead to the present data.
            if (before=$((end + 1)) choose) >/dev/null 2>&1; then
                before=$((end + 1 + (RANDOM * 32768 + RANDOM) % (now > end ? now - end : 1)))
                break
            fi
        done
        if [ -n "${HAGEN_MOMENT:-}" ]; then before=$(date -u -d "$HAGEN_MOMENT" +%s) || fail 'HAGEN_MOMENT is not a time'; fi
        target=$(date -u -d "@$before" '+%Y-%m-%d %H:%M:%S+00')
        say "repository $repository: the moment is $target"
        choose
        from+=(PGBACKREST_TYPE=time PGBACKREST_TARGET="$target" PGBACKREST_TARGET_ACTION=promote)
    }

    # serve OPTIONS: starts PostgreSQL on the copy and waits until it has replayed the WAL. Fails if it stops instead.
    serve() {
        # Override the primary's restored settings: no TCP port, no archiving, little memory, no synchronous standby, a readable log.
        # Without hot_standby, replay does not pause where the primary raised a limit such as max_connections.
        local options="-p $port -c listen_addresses='' -c unix_socket_directories='$socket' -c unix_socket_permissions=0700"
        options+=" -c hba_file='$socket/hba' -c archive_mode=off -c max_logical_replication_workers=0 -c ssl=off -c shared_buffers=128MB"
        options+=" -c synchronous_standby_names='' -c hot_standby=off"
        options+=" -c logging_collector=off -c log_destination=stderr -c log_min_messages=warning -c lc_messages=C"
        # The copy has the passwords of its moment, which may have changed since. Only this account can open the socket.
        echo 'local all all trust' > "$socket/hba"
        # Fetch WAL only from this repository, or another one would hide what is missing here.
        PGBACKREST_REPO=$repository "$bin/pg_ctl" --pgdata="$data" --wait --timeout=43200 --log="$socket/log" \
            --options="$options $1" start >> "$socket/log" 2>&1 || return 1
        until "$bin/pg_isready" --quiet --host="$socket" --port="$port" --username="$user"; do
            "$bin/pg_ctl" --pgdata="$data" status >/dev/null || return 1
            sleep 1
        done
    }

    ended() { tail -n 50 -- "$socket/log" >&2; fail "repository $repository: ${1:-PostgreSQL does not run on the restored data}"; }

    # replay: brings the copy to the moment. PostgreSQL recognises a moment only by a later commit, and an idle database has none.
    # The end of the archive then holds the data of that moment, provided that no gap ended the replay early.
    replay() {
        if serve ''; then return 0; fi
        grep -q 'recovery ended before configured recovery target was reached' "$socket/log" || ended
        grep -q "restored log file \"$newest\"" "$socket/log" || ended "the archive has a gap before $newest"
        say "repository $repository: the archive has no later commit, so its end stands for that moment"
        serve "-c recovery_target_time=''" || ended
    }

    # ask DATABASE SQL: runs a read-only query. The leading blank keeps psql from reading the text as one of its own commands.
    ask() {
        PGDATABASE=$1 PGOPTIONS="-c default_transaction_read_only=on -c statement_timeout=1h -c hagen.moment=${target/ /T}" \
            "$bin/psql" --no-psqlrc --quiet --host="$socket" --port="$port" --username="$user" --tuples-only --no-align --command=" $2"
    }

    # examine: reads the copy and runs the data checks of the blueprint.
    # shellcheck disable=SC1003,SC1112,SC2016  # the queries are text
    examine() {
        local database databases
        databases=$(ask postgres 'SELECT datname FROM pg_database WHERE datallowconn')
        while IFS= read -r database; do
            # This reads every row and verifies the checksums of their pages. It does not read index pages.
            PGDATABASE=$database "$bin/pg_dump" --host="$socket" --port="$port" --username="$user" --format=plain --file=/dev/null
        done <<< "$databases"
    }

    damaged='' wrong='' longest=0
    for repository in "${repositories[@]}"; do
        mkdir -p -- "$data" "$socket"
        # Continue even if files are damaged, because the chosen backup may still be intact.
        sound "$repository" || damaged+=" $repository"
        draw
        started=$SECONDS
        restore
        restored=$((SECONDS - started))
        say "repository $repository: waiting for the replay of the WAL"
        replay
        replayed=$((SECONDS - started))
        longest=$((replayed > longest ? replayed : longest))
        examine
        readable=$((SECONDS - started))
        stop
        say "repository $repository: restored in $restored s, WAL replayed after $replayed s, read after $readable s"
    done
    [ -z "$damaged" ] || fail "damaged files in repository$damaged: see the output of \`verify\` above"
    [ -z "$wrong" ] || fail "failed data checks:$wrong"

    echo "the longest drill belongs in assessment.constants, as restore/postgres.$STANZA: {worst: ${longest}s, basis: measured, date: $(date -u +%F)}"
    push "$METRIC_RESTORE" ""
    push hagen_drill_last_success_timestamp_seconds /drill/restore hagen_drill_duration_seconds "$longest"
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: postgres-main-full
  namespace: store
  labels:
    app.kubernetes.io/component: job
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: pgbackrest
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
spec:
  schedule: '0 2 * * 0'
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  # Catch up on one missed run after a control plane outage.
  startingDeadlineSeconds: 1800
  successfulJobsHistoryLimit: 3
  failedJobsHistoryLimit: 3
  jobTemplate:
    metadata:
      labels:
        app.kubernetes.io/component: job
        app.kubernetes.io/instance: postgres-main
        app.kubernetes.io/managed-by: hagen
        app.kubernetes.io/name: pgbackrest
        app.kubernetes.io/part-of: store
        hagen.dev/region: east
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: 43200
      template:
        metadata:
          labels:
            app.kubernetes.io/component: job
            app.kubernetes.io/instance: postgres-main
            app.kubernetes.io/managed-by: hagen
            app.kubernetes.io/name: pgbackrest
            app.kubernetes.io/part-of: store
            hagen.dev/region: east
        spec:
          restartPolicy: Never
          serviceAccountName: postgres-main-backup
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 999
            runAsGroup: 999
            fsGroup: 999
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: backup
              image: registry.example.com/store/postgres-patroni:16.4-4.1.5@sha256:618f9f7315683797fe8c75fb1833bdf7f9663bf996f6cc3bf9db2356a9d69f6a
              command: [/etc/pgbackrest/job/backup.sh]
              env:
                - name: PGBACKREST_CONFIG
                  value: /etc/pgbackrest/job/pgbackrest.conf
                - name: PGBACKREST_REPO2_CIPHER_PASS
                  valueFrom:
                    secretKeyRef:
                      name: far
                      key: passphrase
                - name: STANZA
                  value: main
                - name: CLUSTER
                  value: main
                - name: REPOSITORIES
                  value: '1 2'
                - name: SOURCES
                  value: standby primary
                - name: METRIC_BACKUP
                  value: hagen_backup_last_success_timestamp_seconds
                - name: METRIC_STANDBY
                  value: hagen_backup_from_standby
                - name: METRIC_RESTORE
                  value: hagen_restore_verified_timestamp_seconds
                - name: TYPE
                  value: full
              resources:
                requests: {cpu: 500m, memory: 512Mi}
                limits: {memory: 1Gi}
              securityContext:
                allowPrivilegeEscalation: false
                capabilities:
                  drop:
                    - ALL
                readOnlyRootFilesystem: true
              volumeMounts:
                - name: config
                  mountPath: /etc/pgbackrest/job
                  readOnly: true
                - name: tmp
                  mountPath: /tmp
                - name: tls
                  mountPath: /etc/pgbackrest/tls
                  readOnly: true
          volumes:
            - name: config
              configMap:
                name: postgres-main-backup
                defaultMode: 365
            - name: tmp
              emptyDir: {}
            - name: tls
              secret:
                secretName: postgres-main-pgbackrest
                defaultMode: 288
                items:
                  - key: tls.crt
                    path: tls.crt
                  - key: tls.key
                    path: tls.key
                  - key: ca.crt
                    path: ca.crt
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: postgres-main-differential
  namespace: store
  labels:
    app.kubernetes.io/component: job
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: pgbackrest
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
spec:
  schedule: '0 2 * * 1-6'
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  # Catch up on one missed run after a control plane outage.
  startingDeadlineSeconds: 1800
  successfulJobsHistoryLimit: 3
  failedJobsHistoryLimit: 3
  jobTemplate:
    metadata:
      labels:
        app.kubernetes.io/component: job
        app.kubernetes.io/instance: postgres-main
        app.kubernetes.io/managed-by: hagen
        app.kubernetes.io/name: pgbackrest
        app.kubernetes.io/part-of: store
        hagen.dev/region: east
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: 21600
      template:
        metadata:
          labels:
            app.kubernetes.io/component: job
            app.kubernetes.io/instance: postgres-main
            app.kubernetes.io/managed-by: hagen
            app.kubernetes.io/name: pgbackrest
            app.kubernetes.io/part-of: store
            hagen.dev/region: east
        spec:
          restartPolicy: Never
          serviceAccountName: postgres-main-backup
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 999
            runAsGroup: 999
            fsGroup: 999
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: backup
              image: registry.example.com/store/postgres-patroni:16.4-4.1.5@sha256:618f9f7315683797fe8c75fb1833bdf7f9663bf996f6cc3bf9db2356a9d69f6a
              command: [/etc/pgbackrest/job/backup.sh]
              env:
                - name: PGBACKREST_CONFIG
                  value: /etc/pgbackrest/job/pgbackrest.conf
                - name: PGBACKREST_REPO2_CIPHER_PASS
                  valueFrom:
                    secretKeyRef:
                      name: far
                      key: passphrase
                - name: STANZA
                  value: main
                - name: CLUSTER
                  value: main
                - name: REPOSITORIES
                  value: '1 2'
                - name: SOURCES
                  value: standby primary
                - name: METRIC_BACKUP
                  value: hagen_backup_last_success_timestamp_seconds
                - name: METRIC_STANDBY
                  value: hagen_backup_from_standby
                - name: METRIC_RESTORE
                  value: hagen_restore_verified_timestamp_seconds
                - name: TYPE
                  value: diff
              resources:
                requests: {cpu: 500m, memory: 512Mi}
                limits: {memory: 1Gi}
              securityContext:
                allowPrivilegeEscalation: false
                capabilities:
                  drop:
                    - ALL
                readOnlyRootFilesystem: true
              volumeMounts:
                - name: config
                  mountPath: /etc/pgbackrest/job
                  readOnly: true
                - name: tmp
                  mountPath: /tmp
                - name: tls
                  mountPath: /etc/pgbackrest/tls
                  readOnly: true
          volumes:
            - name: config
              configMap:
                name: postgres-main-backup
                defaultMode: 365
            - name: tmp
              emptyDir: {}
            - name: tls
              secret:
                secretName: postgres-main-pgbackrest
                defaultMode: 288
                items:
                  - key: tls.crt
                    path: tls.crt
                  - key: tls.key
                    path: tls.key
                  - key: ca.crt
                    path: ca.crt
---
# Tests that the backups can be restored.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: postgres-main-verify
  namespace: store
  labels:
    app.kubernetes.io/component: job
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: pgbackrest
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
spec:
  schedule: '0 4 1 * *'
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 3600
  successfulJobsHistoryLimit: 3
  failedJobsHistoryLimit: 3
  jobTemplate:
    metadata:
      labels:
        app.kubernetes.io/component: job
        app.kubernetes.io/instance: postgres-main
        app.kubernetes.io/managed-by: hagen
        app.kubernetes.io/name: pgbackrest
        app.kubernetes.io/part-of: store
        hagen.dev/region: east
    spec:
      backoffLimit: 1
      activeDeadlineSeconds: 86400
      template:
        metadata:
          labels:
            app.kubernetes.io/component: job
            app.kubernetes.io/instance: postgres-main
            app.kubernetes.io/managed-by: hagen
            app.kubernetes.io/name: pgbackrest
            app.kubernetes.io/part-of: store
            hagen.dev/region: east
        spec:
          restartPolicy: Never
          serviceAccountName: postgres-main-backup
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 999
            runAsGroup: 999
            fsGroup: 999
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: verify
              image: registry.example.com/store/postgres-patroni:16.4-4.1.5@sha256:618f9f7315683797fe8c75fb1833bdf7f9663bf996f6cc3bf9db2356a9d69f6a
              command: [/etc/pgbackrest/job/verify.sh]
              env:
                - name: PGBACKREST_CONFIG
                  value: /etc/pgbackrest/job/verify.conf
                - name: PGBACKREST_REPO2_CIPHER_PASS
                  valueFrom:
                    secretKeyRef:
                      name: far
                      key: passphrase
                - name: STANZA
                  value: main
                - name: CLUSTER
                  value: main
                - name: REPOSITORIES
                  value: '1 2'
                - name: SOURCES
                  value: standby primary
                - name: METRIC_BACKUP
                  value: hagen_backup_last_success_timestamp_seconds
                - name: METRIC_STANDBY
                  value: hagen_backup_from_standby
                - name: METRIC_RESTORE
                  value: hagen_restore_verified_timestamp_seconds
                - name: BIN
                  value: /usr/lib/postgresql/16/bin
                - name: PGPASSWORD
                  valueFrom:
                    secretKeyRef:
                      name: postgres-main
                      key: superuser-password
              resources:
                requests: {cpu: '1', memory: 2Gi}
                limits: {memory: 4Gi}
              securityContext:
                allowPrivilegeEscalation: false
                capabilities:
                  drop:
                    - ALL
                readOnlyRootFilesystem: true
              volumeMounts:
                - name: config
                  mountPath: /etc/pgbackrest/job
                  readOnly: true
                - name: tmp
                  mountPath: /tmp
                - name: restore
                  mountPath: /restore
          volumes:
            - name: config
              configMap:
                name: postgres-main-backup
                defaultMode: 365
            - name: tmp
              emptyDir: {}
            - name: restore
              ephemeral:
                volumeClaimTemplate:
                  spec:
                    accessModes:
                      - ReadWriteOnce
                    resources:
                      requests:
                        storage: '500Gi'
                    storageClassName: fast
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: postgres-main-backup
  namespace: store
  labels:
    app.kubernetes.io/component: job
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: pgbackrest
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: job
      app.kubernetes.io/instance: postgres-main
      app.kubernetes.io/name: pgbackrest
      app.kubernetes.io/part-of: store
  policyTypes:
    - Ingress
    - Egress
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: database
              app.kubernetes.io/instance: postgres-main
              app.kubernetes.io/name: postgres
              app.kubernetes.io/part-of: store
      ports:
        - protocol: TCP
          port: 8432
    - to:
        - ipBlock:
            cidr: '0.0.0.0/0'
        - ipBlock:
            cidr: '::/0'
        - ipBlock:
            cidr: '10.0.0.0/8'
        - ipBlock:
            cidr: '172.16.0.0/12'
        - ipBlock:
            cidr: '192.168.0.0/16'
        - ipBlock:
            cidr: '100.64.0.0/10'
        - ipBlock:
            cidr: fc00::/7
      ports:
        - protocol: TCP
          port: 443
    - to:
        - ipBlock:
            cidr: '169.254.170.23/32'
        - ipBlock:
            cidr: fd00:ec2::23/128
      ports:
        - protocol: TCP
          port: 80
