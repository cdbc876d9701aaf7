# PostgreSQL, run by the CloudNativePG operator. Procedures: us-east-1/cloudnative-pg/main/README.md
# Deleting this Cluster deletes its volumes.
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata:
  name: postgres-main
  namespace: shop
  labels: {app.kubernetes.io/component: database, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: postgres, app.kubernetes.io/part-of: shop, hagen.dev/region: us-east-1}
  annotations:
    hagen.dev/epoch: '0'
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  instances: 3
  imageName: ghcr.io/cloudnative-pg/postgresql:16.16-standard-trixie
  storage:
    size: '100Gi'
  resources: {requests: {cpu: '500m', memory: '1Gi'}, limits: {memory: '1Gi'}}
  inheritedMetadata:
    labels: {app.kubernetes.io/part-of: shop, hagen.dev/region: us-east-1}
  serviceAccountTemplate:
    metadata:
      annotations: {eks.amazonaws.com/role-arn: 'arn:aws:iam::204817395516:role/shop-backup'}
  # The plugin's sidecar mounts this too, at /projected. A pod also starts without the ConfigMap.
  projectedVolumeTemplate:
    sources:
      - configMap:
          name: postgres-main.archive
          items: [{key: sitecustomize.py, path: hagen/sitecustomize.py}]
          optional: true
  postgresql:
    parameters:
      archive_timeout: '60s'
      hagen.site: shop/-/shop/main/us-east-1
      max_slot_wal_keep_size: '20GB'
      shared_buffers: '256MB'
      wal_keep_size: '10GB'
    shared_preload_libraries: [pg_stat_statements, auto_explain]
    pg_hba:
      - hostnossl all all all reject
      - hostssl replication replicator all scram-sha-256
    synchronous:
      method: any
      number: 1
      # Without standbys the primary goes on alone.
      dataDurability: preferred
      # Promote only a standby that is known to have every confirmed commit.
      failoverQuorum: true
  priorityClassName: shop-critical
  # By default the operator only prefers different nodes, and members may share a zone.
  affinity:
    podAntiAffinityType: required
    topologyKey: topology.kubernetes.io/zone
  # The operator's defaults wait up to an hour for a primary that hangs.
  switchoverDelay: 60
  smartShutdownTimeout: 15
  stopDelay: 120
  primaryUpdateMethod: switchover
  certificates:
    serverTLSSecret: postgres-main-tls
    serverCASecret: postgres-main-tls
  monitoring:
    customQueriesConfigMap:
      # The operator would add its own entry, and the Cluster would then differ from this file.
      - {name: cnpg-default-monitoring, key: queries}
      - name: postgres-main.queries
        key: queries
  plugins:
    - name: barman-cloud.cloudnative-pg.io
      isWALArchiver: true
      parameters:
        barmanObjectName: postgres-main
        serverName: us-east-1
  # Only a Cluster without volumes reads this.
  bootstrap:
    initdb:
      database: shop
      owner: shop
      secret:
        name: postgres-main-app
      localeCollate: C.UTF-8
      localeCType: C.UTF-8
      postInitApplicationSQL:
        - 'GRANT CONNECT ON DATABASE postgres TO "shop"'
        - 'GRANT CONNECT ON DATABASE "shop" TO PUBLIC'
        - |
          CREATE FUNCTION pg_catalog.hagen_archive_guard() RETURNS event_trigger
          LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS '
          DECLARE
            is_superuser boolean := (SELECT rolsuper FROM pg_roles WHERE rolname = session_user);
          BEGIN
            FOR attempt IN 0..60 LOOP
              PERFORM pg_stat_clear_snapshot();
              IF (pg_stat_file(''.check-empty-wal-archive'', true)).size IS NULL
                  OR (SELECT archived_count > 0 FROM pg_stat_archiver) THEN
                IF pg_try_advisory_xact_lock(hashtext(''hagen_archive_guard'')) THEN
                  DROP EVENT TRIGGER IF EXISTS hagen_archive_guard;
                  DROP FUNCTION IF EXISTS pg_catalog.hagen_archive_guard();
                END IF;
                RETURN;
              END IF;
              IF is_superuser THEN RETURN; END IF;
              IF attempt = 0 THEN PERFORM pg_switch_wal(); END IF;
              PERFORM pg_sleep(1);
            END LOOP;
            RAISE ''this database is new and empty, and its archive holds another one or cannot be written''
              USING HINT = ''To get the other back, use hagen recover plan --restore. To start empty, raise backup.generation.'';
          END'
        - CREATE EVENT TRIGGER hagen_archive_guard ON ddl_command_start EXECUTE FUNCTION pg_catalog.hagen_archive_guard()
  # The region writes if `primary` names it. Otherwise it follows `source`.
  replica:
    self: us-east-1
    primary: us-east-1
    source: eu-west-1
  managed:
    roles:
      - name: replicator
        login: true
        replication: true
        passwordSecret:
          name: postgres-main-replicator
  externalClusters:
    - name: eu-west-1
      connectionParameters: {host: pg.eu-west-1.example.com, user: replicator, dbname: postgres, sslmode: verify-ca}
      password: {name: postgres-main-replicator, key: password}
      sslRootCert: {name: postgres-main-tls, key: ca.crt}
      plugin: {name: barman-cloud.cloudnative-pg.io, isWALArchiver: false, parameters: {barmanObjectName: postgres-main, serverName: eu-west-1}}
    - name: us-east-1
      connectionParameters: {host: pg.us-east-1.example.com, user: replicator, dbname: postgres, sslmode: verify-ca}
      password: {name: postgres-main-replicator, key: password}
      sslRootCert: {name: postgres-main-tls, key: ca.crt}
      plugin: {name: barman-cloud.cloudnative-pg.io, isWALArchiver: false, parameters: {barmanObjectName: postgres-main, serverName: us-east-1}}
---
apiVersion: barmancloud.cnpg.io/v1
kind: ObjectStore
metadata:
  name: postgres-main
  namespace: shop
  labels: {app.kubernetes.io/component: database, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: postgres, app.kubernetes.io/part-of: shop, hagen.dev/region: us-east-1}
  annotations:
    hagen.dev/epoch: '0'
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  retentionPolicy: '30d'
  configuration:
    destinationPath: s3://shop-backups/shop/cloudnative-pg/postgres-main
    s3Credentials:
      inheritFromIAMRole: true
    data: {compression: snappy}
    # Barman starts one Python process for each WAL file, so a restore fetches several at once. A higher number would slow a
    # failover, because a standby starts as many processes each time that it looks for the end of the archive.
    wal: {compression: zstd, maxParallel: 4}
  instanceSidecarConfiguration:
    resources: {requests: {cpu: 100m, memory: 128Mi}}
    env:
      - name: AWS_DEFAULT_REGION
        value: us-east-1
      # Barman's programs load sitecustomize.py from here. It is at the end of this file.
      - name: PYTHONPATH
        value: /projected/hagen
---
apiVersion: postgresql.cnpg.io/v1
kind: ScheduledBackup
metadata:
  name: postgres-main
  namespace: shop
  labels: {app.kubernetes.io/component: job, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: barman, app.kubernetes.io/part-of: shop, hagen.dev/region: us-east-1}
  annotations:
    hagen.dev/epoch: '0'
spec:
  cluster:
    name: postgres-main
  # Six fields: seconds come first.
  schedule: '0 0 2 * * 0'
  immediate: true
  target: prefer-standby
  backupOwnerReference: cluster
  # The default method is the deprecated built-in one.
  method: plugin
  pluginConfiguration: {name: barman-cloud.cloudnative-pg.io}
---
# The fence keeps clients away from this database when another region was promoted.
apiVersion: v1
kind: ConfigMap
metadata:
  name: postgres-main.fence
  namespace: shop
  labels:
    app.kubernetes.io/component: pool
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: pgbouncer
    app.kubernetes.io/part-of: shop
    hagen.dev/region: us-east-1
  annotations:
    hagen.dev/epoch: '0'
    kustomize.toolkit.fluxcd.io/substitute: disabled
data:
  witnesses: |
    # The other regions. The fence reads this in each round.
    eu-west-1 pg.eu-west-1.example.com
  fence.sh: |
    #!/usr/bin/env bash
    # Keeps clients away from a primary after another region was promoted. It runs in each pod of the pool, or else alone.
    # Its gate also runs in each pod that connects without the pool.
    #
    #   fence.sh status    prints what each region answers
    #   fence.sh lift      declares this region the rightful primary; refuses while another one takes writes
    #   fence.sh gate      ends when the pod may start
    #   fence.sh watch     closes and opens the database and the running pool
    #   --dry-run          changes nothing
    #
    # The comment of the database holds a record, which replicates: a term, and the region that writes in it. A server that takes
    # writes although its record names another region was promoted, so it has the next term. Only a higher term fences.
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

    case $#:${1:-} in
        1:status | 1:lift | 1:gate | 1:watch) action=$1 ;;
        *) misused "name one of status, lift, gate and watch" ;;
    esac

    # Seconds between two rounds, for one answer, and for which a closed pool waits for a silent region.
    interval=${FENCE_INTERVAL:-3} answer_limit=5 silence_limit=${FENCE_SILENCE:-10}
    here=${FENCE_REGION:?} writer=${FENCE_WRITER:?} state=${TMPDIR:?}
    export PGAPPNAME=hagen-fence HOME=$state
    # Debian's /usr/bin/psql is a wrapper that costs more than the query.
    PATH=${FENCE_PROGRAMS:?}:$PATH

    # By region. `role` is from this round: silent, unarmed, standby, primary or fenced. The others are from its last answer.
    declare -A role=() system=() term=() owner=() record=() login=()
    regions=()

    say() { printf 'fence: %s\n' "$*"; }

    # run_psql DATABASE SECONDS HOST [OPTION…] <SQL. It reads the password each time, because the kubelet renews the file.
    # The options override the settings with which write_record closes a database.
    run_psql() {
        PGPASSWORD=$(<"${FENCE_PASSWORD_FILE:?}") PGDATABASE=$1 \
            PGOPTIONS='-c default_transaction_read_only=off -c local_preload_libraries= -c synchronous_commit=local -c statement_timeout=5s' \
            timeout "$2" psql --no-psqlrc --no-password --quiet --tuples-only --no-align --set=ON_ERROR_STOP=1 \
            --set=database="${FENCE_DATABASE:?}" --set=pattern='\n?hagen-fence ([^\n]*)' --host="$3" "${@:4}"
    }

    # run_sql DATABASE HOST [OPTION…] <SQL. DATABASE is `postgres` or the services' database; if that login fails, it tries the other.
    # Either can refuse it: the role may lack CONNECT on `postgres`, and a fenced database may admit no connection.
    run_sql() {
        local text error status=0 other=postgres deadline=$((SECONDS + answer_limit)) left
        [ "$1" != postgres ] || other=${FENCE_DATABASE:?}
        IFS= read -r -d '' text || true
        { error=$(run_psql "$1" "$answer_limit" "${@:2}" <<<"$text" 2>&1 >&3) || status=$?; } 3>&1
        left=$((deadline - SECONDS))
        # psql ends with 2 if it has no connection.
        if [[ $status = 2 && $left -gt 0 ]]; then
            run_psql "$other" "$left" "${@:2}" <<<"$text"
        else
            [ -z "$error" ] || printf '%s\n' "$error" >&2
            return "$status"
        fi
    }

    # ask_region REGION HOST: a failure leaves the answer empty. It starts with the database of the last answer, so that the
    # server's log does not get a refused login in every round.
    ask_region() {
        if ! run_sql "${login[$1]:-postgres}" "$2" >"$state/$action.$1.answer" 2>"$state/$action.$1.error" <<'SQL'
    SELECT current_setting('hagen.site', true), system_identifier, pg_is_in_recovery(),
           substring(shobj_description(oid, 'pg_database') FROM :'pattern'), current_database()
      FROM pg_database, pg_control_system() WHERE datname = :'database';
    SQL
        then : >"$state/$action.$1.answer"; fi
    }

    read_answer() {
        local site identifier recovers text database cluster number named mark
        role[$1]=silent
        IFS='|' read -r site identifier recovers text database <"$state/$action.$1.answer" || return 0
        role[$1]=unarmed system[$1]=$identifier term[$1]=0 owner[$1]='' record[$1]=$text login[$1]=$database
        # A backup carries the record anywhere, and an address can lead anywhere. The server's configuration says who it is.
        [ "$site" = "${FENCE_CLUSTER:?}/$1" ] || return 0
        read -r cluster number named mark <<<"$text"
        if [[ $cluster = "$FENCE_CLUSTER" && $number =~ ^[1-9][0-9]{0,8}$ ]]; then term[$1]=$number owner[$1]=$named; fi
        if [[ ${owner[$1]} = "$1" && $mark = fenced ]]; then
            role[$1]=fenced
        elif [ "$recovers" = t ]; then
            [ -z "${owner[$1]}" ] || role[$1]=standby
        else
            role[$1]=primary
            [ "${owner[$1]}" = "$1" ] || term[$1]=$((${term[$1]} + 1)) owner[$1]=$1
        fi
    }

    ask_regions() {
        local region host asking=()
        regions=("$here")
        while read -r region host; do
            [[ -n $host && $region != '#' ]] || continue
            regions+=("$region")
            ask_region "$region" "$host" &
            asking+=($!)
        done <"${0%/*}/witnesses"
        [ -z "${asking[*]}" ] || wait "${asking[@]}"
        # This region comes last, so that a promotion during the round counts in its favour.
        ask_region "$here" "${FENCE_HOST:?}"
        # A pod that is about to be replaced may still lead to a region that has left the list.
        role[$writer]=silent
        for region in "${regions[@]}"; do read_answer "$region"; done
    }

    # find_successor REGION: sets `successor` to a region that takes writes for the same data in a higher term.
    find_successor() {
        for successor in "${regions[@]}"; do
            [[ ${role[$successor]} = primary && ${system[$1]:-${system[$successor]}} = "${system[$successor]}" ]] || continue
            [ "${term[$successor]}" -le "${term[$1]:-0}" ] || return 0
        done
        return 1
    }

    # find_third_region: sets `witness` to a region whose last record says that yet another one writes, in a higher term.
    find_third_region() {
        for witness in "${regions[@]}"; do
            [[ -n ${owner[$witness]:-} && ${owner[$witness]} != "$witness" && ${owner[$witness]} != "$writer" ]] || continue
            [[ ${system[$writer]:-${system[$witness]}} = "${system[$witness]}" ]] || continue
            [ "${term[$witness]}" -le "${term[$writer]:-0}" ] || return 0
        done
        return 1
    }

    # write_record TERM [fenced]: changes nothing if another pod was faster. The rest of the comment stays.
    write_record() {
        local new="$FENCE_CLUSTER $1 $here${2:+ $2}"
        [ "$new" != "${record[$here]}" ] || return 0
        run_sql postgres "$FENCE_HOST" --set=old="${record[$here]}" --set=new="$new" >/dev/null <<'SQL'
    BEGIN;
    SELECT pg_advisory_xact_lock(hashtext('hagen-fence'));
    -- A client can override a read-only default, but no connection limit. The comment keeps the team's own limit meanwhile.
    SELECT format('COMMENT ON DATABASE %I IS %L', datname,
                  concat_ws(E'\n', nullif(regexp_replace(note, :'pattern' || '|\n?hagen-limit \d+', '', 'g'), ''),
                            CASE WHEN closes AND own >= 0 THEN 'hagen-limit ' || own END, 'hagen-fence ' || :'new')),
           CASE WHEN closes THEN format('ALTER DATABASE %I SET default_transaction_read_only = on', datname)
                WHEN was_closed THEN format('ALTER DATABASE %I RESET default_transaction_read_only', datname) END,
           CASE WHEN datname = current_database() THEN NULL
                WHEN closes THEN format('ALTER DATABASE %I CONNECTION LIMIT 0', datname)
                WHEN was_closed THEN format('ALTER DATABASE %I CONNECTION LIMIT %s', datname, own) END,
           -- In its only database, that limit would lock the fence out too. A library that does not exist refuses the role's other logins.
           CASE WHEN closes AND datname = current_database()
                THEN format('ALTER ROLE SESSION_USER IN DATABASE %I SET local_preload_libraries = closed_by_hagen_fence', datname)
                WHEN was_closed AND NOT closes
                THEN format('ALTER ROLE SESSION_USER IN DATABASE %I RESET local_preload_libraries', datname) END
      FROM pg_database, shobj_description(oid, 'pg_database') AS note,
           LATERAL (SELECT :'new' LIKE '% % % fenced' AS closes, :'old' LIKE '% % % fenced' AS was_closed,
                           coalesce(substring(note FROM 'hagen-limit (\d+)')::int, nullif(datconnlimit, 0), -1) AS own) AS change
     WHERE datname = :'database' AND coalesce(substring(note FROM :'pattern'), '') = :'old' \gexec
    COMMIT;
    -- A session keeps the setting with which it began. The second round ends those that were just logging in.
    PREPARE end_sessions AS SELECT pg_terminate_backend(pid) FROM pg_stat_activity
     WHERE (:'new' LIKE '% % % fenced' OR :'old' LIKE '% % % fenced')
       AND datname = :'database' AND application_name <> 'hagen-fence' AND pg_has_role(usesysid, 'USAGE');
    EXECUTE end_sessions;
    SELECT :'new' LIKE '% % % fenced' AS closes \gset
    \if :closes
    SELECT pg_sleep(0.5);
    EXECUTE end_sessions;
    \endif
    SQL
    }

    update_record() {
        local region
        [ "${role[$here]}" = primary ] || return 0
        # A restore takes the record back in time. A standby still knows the term that this region had reached.
        for region in "${regions[@]}"; do
            if [[ ${role[$region]} = standby && ${owner[$region]} = "$here" && ${system[$region]} = "${system[$here]}" ]]; then
                [ "${term[$region]}" -le "${term[$here]}" ] || term[$here]=${term[$region]}
            fi
        done
        if find_successor "$here"; then write_record "${term[$successor]}" fenced; else write_record "${term[$here]}"; fi
    }

    # Sets `verdict` on the region to which the pool leads: fenced, held, unknown or open.
    judge_writer() {
        local region
        verdict=open reason="no region has succeeded $writer"
        # A standby that follows another region refuses writes by itself, and may serve reads.
        [ "${owner[$writer]-$writer}" = "$writer" ] || return 0
        if [[ ${record[$writer]:-} = *" $writer fenced" ]]; then
            verdict=fenced reason="the database in $writer records that another region was promoted"
        elif ! find_successor "$writer"; then
            for region in "${regions[@]}"; do
                [[ $region = "$writer" || ${role[$region]} != silent ]] || verdict=unknown reason="$region does not answer"
            done
            # Nobody has seen that region write, so this stops no running pool, and marks no database.
            if [ "$action" != watch ] && find_third_region; then
                verdict=fenced reason="$witness records that ${owner[$witness]} was promoted after $writer"
                [ -n "${term[$writer]:-}" ] || verdict=held reason="$witness follows ${owner[$witness]}, and $writer has not answered yet"
            fi
        elif [ -n "${term[$writer]:-}" ]; then
            verdict=fenced reason="$successor was promoted after $writer"
        else
            verdict=held reason="$successor takes writes, and $writer has not answered yet"
        fi
    }

    # tell_pool COMMAND COMMAND: PgBouncer admits its own account on its socket. The status is that of the second command.
    tell_pool() {
        [ -n "${FENCE_CONSOLE:-}" ] || return 0
        env -u PGREQUIREAUTH timeout "$answer_limit" psql --no-psqlrc --no-password --quiet --dbname="$FENCE_CONSOLE" \
            --command="$1 \"$FENCE_DATABASE\"" --command="$2 \"$FENCE_DATABASE\""
    }

    write_metrics() {
        local region witnesses=0 closed=0
        for region in "${regions[@]:1}"; do
            [[ ${role[$region]} != silent && -n ${owner[$region]} && -n ${owner[$here]:-} ]] || continue
            [[ ${system[$region]} = "${system[$here]}" ]] || continue
            # A standby that follows a third region cannot vouch for this one.
            [[ ${role[$region]} = standby && ${owner[$region]} != "${owner[$here]}" ]] || witnesses=$((witnesses + 1))
        done
        [[ $verdict != fenced && ${role[$here]} != fenced ]] || closed=1
        printf 'hagen_fence_closed %s\nhagen_fence_witnesses %s\n' "$closed" "$witnesses" >"$state/metrics.new"
        mv "$state/metrics.new" "$state/metrics"
    }

    # Every image with Debian's PostgreSQL has perl. The alarm interrupts the wait for a client that sends nothing.
    serve_metrics() {
        exec perl - "${FENCE_METRICS_PORT:?}" "$state/metrics" <<'PERL'
    use IO::Socket::IP;
    my @options = (LocalPort => $ARGV[0], Listen => 8, ReuseAddr => 1);
    my $server = IO::Socket::IP->new(@options, LocalHost => "::", V6Only => 0) || IO::Socket::IP->new(@options) || die $@;
    $SIG{PIPE} = $SIG{ALRM} = sub {};
    while (1) {
        my $client = $server->accept or next;
        alarm 2;
        sysread $client, my $request, 8192;
        alarm 0;
        open my $file, "<", $ARGV[1] or next;
        print $client "HTTP/1.0 200 OK\r\nContent-Type: text/plain; version=0.0.4\r\n\r\n", <$file>;
    }
    PERL
    }

    # Whether this region's server may start to take writes although another region has succeeded it.
    # Patroni starts a crashed primary as a standby, and then promotes it again.
    is_returning() {
        [ "$writer" = "$here" ] && find_successor "$here" || return 1
        [[ ${role[$here]} = silent || (${role[$here]} = standby && ${owner[$here]} = "$here") ]]
    }

    # No gate holds back a client outside this region, so the next round begins as soon as a returning server has started.
    await_next_round() {
        local end=$((SECONDS + interval))
        if ! is_returning; then
            sleep "$interval" &
            wait $!
            return
        fi
        while is_returning && [ "$SECONDS" -lt "$end" ]; do
            sleep 0.2
            ask_region "$here" "$FENCE_HOST"
            read_answer "$here"
        done
    }

    # A region that has just got its power back may lack DNS or routes, so that every server is silent. No sidecar stops a
    # client after its gate has ended, so that gate waits for this region's server before it gives up on the others.
    awaits_own_region() {
        [[ $verdict = unknown && ${role[$here]} = silent && $SECONDS -lt ${FENCE_STARTUP:-0} ]]
    }

    guard_pool() {
        local said='' closed_at=$SECONDS
        if [ -n "${FENCE_METRICS_PORT:-}" ]; then
            serve_metrics &
            server=$!
            trap 'kill "$server" || true' EXIT
        fi
        # The gate must not end with 0 here: that would start the pod.
        trap '[ "$action" = gate ] && exit 143; exit 0' TERM INT
        while true; do
            ask_regions
            # No failure may end the container, which would take the pool out of its Service.
            update_record || say 'cannot write the record; the next round tries again'
            judge_writer
            [ "$said" = "$verdict: $reason" ] || say "$verdict: $reason"
            said="$verdict: $reason"
            if [[ $verdict = fenced || $verdict = held ]]; then
                closed_at=$SECONDS
                # Each round repeats it, because PgBouncer forgets it in a restart.
                if [ "$action" = watch ]; then : >"$state/closed"; tell_pool DISABLE KILL || say 'cannot close the pool'; fi
            elif awaits_own_region; then
                closed_at=$SECONDS
            elif [[ $verdict = open || $((SECONDS - closed_at)) -ge $silence_limit ]]; then
                if [ "$action" = gate ]; then say 'the pod may start'; exit 0; fi
                if [ -e "$state/closed" ] && tell_pool RESUME ENABLE; then rm "$state/closed"; fi
            fi
            write_metrics || say 'cannot write the metrics'
            await_next_round
        done
    }

    print_status() {
        local region error
        for region in "${regions[@]}"; do
            error=$(<"$state/$action.$region.error")
            case ${role[$region]} in
                silent) say "$region: silent: ${error:-no answer about $FENCE_DATABASE within $answer_limit s}" ;;
                unarmed) say "$region: unarmed: it has no record yet, or its hagen.site is not $FENCE_CLUSTER/$region" ;;
                *) say "$region: ${role[$region]}, term ${term[$region]}, system identifier ${system[$region]}" ;;
            esac
        done
        if [ "${login[$here]:-postgres}" != postgres ]; then
            say "note: $PGUSER cannot log in to the database postgres, so a closed fence would refuse only the pool and that role." \
                "To refuse all roles, run this on the primary: GRANT CONNECT ON DATABASE postgres TO \"$PGUSER\""
        fi
        judge_writer
        say "$verdict: $reason"
    }

    refuse() { say "refused: $*" >&2; exit 3; }

    lift_fence() {
        local region highest=0
        [[ ${role[$here]} = primary || ${role[$here]} = fenced ]] || refuse "$here is not a primary; run fence.sh status"
        for region in "${regions[@]}"; do
            [[ $region = "$here" || ${role[$region]} != primary ]] || refuse "$region takes writes; stop its PostgreSQL first"
            [ "${term[$region]:-0}" -le "$highest" ] || highest=${term[$region]}
        done
        # A silent region may have the next term.
        highest=$((highest + 2))
        would "make $here the rightful primary, in term $highest"
        write_record "$highest"
        ask_regions
        print_status
        [[ ${role[$here]} = primary && ${term[$here]} -ge $highest ]] || refuse "the new record did not hold; try again"
    }

    case $action in
        status) ask_regions; print_status ;;
        lift) ask_regions; lift_fence ;;
        *) would "ask the other regions, and close the pool if one was promoted"; guard_pool ;;
    esac
---
apiVersion: postgresql.cnpg.io/v1
kind: Pooler
metadata:
  name: postgres-main-pool
  namespace: shop
  labels: {app.kubernetes.io/component: pool, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: pgbouncer, app.kubernetes.io/part-of: shop, hagen.dev/region: us-east-1}
  annotations:
    hagen.dev/epoch: '0'
spec:
  cluster:
    name: postgres-main
  instances: 3
  # No surge: each pool opens its share of max_connections.
  deploymentStrategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}
  pgbouncer:
    poolMode: transaction
    parameters:
      default_pool_size: '25'
      max_db_connections: '25'
      max_client_conn: '500'
      max_prepared_statements: '200'
      client_tls_sslmode: require
      # Without these, the pool waits for minutes for a primary whose node lost power.
      server_connect_timeout: '5'
      server_login_retry: '1'
      tcp_keepidle: '10'
      tcp_keepintvl: '5'
      tcp_keepcnt: '3'
      tcp_user_timeout: '15000'
  # A pool that loses its power closes no connection. This way, a lost zone takes only the pool of its own clients.
  serviceTemplate:
    spec:
      trafficDistribution: PreferSameZone
  template:
    metadata:
      labels: {app.kubernetes.io/part-of: shop, hagen.dev/region: us-east-1}
    spec:
      containers:
        - name: pgbouncer
          image: ghcr.io/cloudnative-pg/pgbouncer:1.26.1
          resources: {requests: {cpu: '100m', memory: '128Mi'}, limits: {memory: '128Mi'}}
        # Closes the running pool when another region was promoted.
        - name: fence
          image: ghcr.io/cloudnative-pg/postgresql:16.16-standard-trixie
          command:
            - /etc/fence/fence.sh
            - watch
          env:
            - name: FENCE_CLUSTER
              value: shop/-/shop/main
            - name: FENCE_REGION
              value: us-east-1
            - name: FENCE_WRITER
              value: us-east-1
            - name: FENCE_HOST
              value: postgres-main-rw
            - name: FENCE_DATABASE
              value: shop
            - name: FENCE_PASSWORD_FILE
              value: /etc/fence-login/password
            - name: FENCE_CONSOLE
              value: host=/run/pool/run port=5432 user=pgbouncer dbname=pgbouncer
            - name: FENCE_METRICS_PORT
              value: '9189'
            - name: FENCE_PROGRAMS
              value: /usr/lib/postgresql/16/bin
            - name: TMPDIR
              value: /run/fence
            - name: PGUSER
              value: shop
            - name: PGPORT
              value: '5432'
            - name: PGSSLMODE
              value: verify-ca
            - name: PGSSLROOTCERT
              value: /etc/fence-ca/ca.crt
          resources:
            requests:
              cpu: '20m'
              memory: '32Mi'
            limits:
              memory: '128Mi'
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: fence
              mountPath: /etc/fence
              readOnly: true
            - name: fence-login
              mountPath: /etc/fence-login
              readOnly: true
            - name: fence-ca
              mountPath: /etc/fence-ca
              readOnly: true
            - name: fence-state
              mountPath: /run/fence
            - name: scratch-data
              mountPath: /run/pool
          ports:
            - name: fence
              containerPort: 9189
              protocol: TCP
      # The pool starts only after the other regions were asked.
      initContainers:
        - name: fence-gate
          image: ghcr.io/cloudnative-pg/postgresql:16.16-standard-trixie
          command:
            - /etc/fence/fence.sh
            - gate
          env:
            - name: FENCE_CLUSTER
              value: shop/-/shop/main
            - name: FENCE_REGION
              value: us-east-1
            - name: FENCE_WRITER
              value: us-east-1
            - name: FENCE_HOST
              value: postgres-main-rw
            - name: FENCE_DATABASE
              value: shop
            - name: FENCE_PASSWORD_FILE
              value: /etc/fence-login/password
            - name: FENCE_CONSOLE
              value: host=/run/pool/run port=5432 user=pgbouncer dbname=pgbouncer
            - name: FENCE_METRICS_PORT
              value: '9189'
            - name: FENCE_PROGRAMS
              value: /usr/lib/postgresql/16/bin
            - name: TMPDIR
              value: /run/fence
            - name: PGUSER
              value: shop
            - name: PGPORT
              value: '5432'
            - name: PGSSLMODE
              value: verify-ca
            - name: PGSSLROOTCERT
              value: /etc/fence-ca/ca.crt
          resources:
            requests:
              cpu: '20m'
              memory: '32Mi'
            limits:
              memory: '128Mi'
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: fence
              mountPath: /etc/fence
              readOnly: true
            - name: fence-login
              mountPath: /etc/fence-login
              readOnly: true
            - name: fence-ca
              mountPath: /etc/fence-ca
              readOnly: true
            - name: fence-state
              mountPath: /run/fence
            - name: scratch-data
              mountPath: /run/pool
      volumes:
        - name: fence
          configMap:
            name: postgres-main.fence
            defaultMode: 365
        - name: fence-state
          emptyDir: {}
        - name: fence-login
          secret:
            secretName: postgres-main-app
            defaultMode: 288
            items:
              - key: password
                path: password
        - name: fence-ca
          secret:
            secretName: postgres-main-tls
            defaultMode: 288
            items:
              - key: ca.crt
                path: ca.crt
      priorityClassName: shop-critical
      tolerations:
        - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
        - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule, nodeTaintsPolicy: Honor, labelSelector: {matchLabels: {cnpg.io/poolerName: postgres-main-pool}}, matchLabelKeys: [pod-template-hash]}
        - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, nodeTaintsPolicy: Honor, labelSelector: {matchLabels: {cnpg.io/poolerName: postgres-main-pool}}, matchLabelKeys: [pod-template-hash]}
---
# The operator creates budgets for the members, but none for the pool.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: postgres-main-pool
  namespace: shop
  labels: {app.kubernetes.io/component: pool, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: pgbouncer, app.kubernetes.io/part-of: shop, hagen.dev/region: us-east-1}
  annotations:
    hagen.dev/epoch: '0'
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {cnpg.io/poolerName: postgres-main-pool}
---
# Other regions connect here.
apiVersion: v1
kind: Service
metadata:
  name: postgres-main-endpoint
  namespace: shop
  labels: {app.kubernetes.io/component: database, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: postgres, app.kubernetes.io/part-of: shop, hagen.dev/region: us-east-1}
  annotations:
    hagen.dev/epoch: '0'
    external-dns.alpha.kubernetes.io/hostname: pg.us-east-1.example.com
    external-dns.alpha.kubernetes.io/ttl: '60'
    external-dns.kubernetes.io/hostname: pg.us-east-1.example.com
    external-dns.kubernetes.io/ttl: '60'
    service.beta.kubernetes.io/aws-load-balancer-attributes: 'deletion_protection.enabled=true,load_balancing.cross_zone.enabled=true,zonal_shift.config.enabled=true'
    service.beta.kubernetes.io/aws-load-balancer-nlb-target-type: ip
    service.beta.kubernetes.io/aws-load-balancer-scheme: internal
    service.beta.kubernetes.io/aws-load-balancer-target-group-attributes: deregistration_delay.timeout_seconds=25
    service.beta.kubernetes.io/aws-load-balancer-type: external
spec:
  type: LoadBalancer
  selector: {cnpg.io/cluster: postgres-main, cnpg.io/instanceRole: primary}
  ports: [{name: postgres, port: 5432, targetPort: 5432}]
---
# Other regions connect here.
apiVersion: v1
kind: Service
metadata:
  name: postgres-main-pool-endpoint
  namespace: shop
  labels: {app.kubernetes.io/component: pool, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: pgbouncer, app.kubernetes.io/part-of: shop, hagen.dev/region: us-east-1}
  annotations:
    hagen.dev/epoch: '0'
    external-dns.alpha.kubernetes.io/hostname: pool.us-east-1.example.com
    external-dns.alpha.kubernetes.io/ttl: '60'
    external-dns.kubernetes.io/hostname: pool.us-east-1.example.com
    external-dns.kubernetes.io/ttl: '60'
    service.beta.kubernetes.io/aws-load-balancer-attributes: 'deletion_protection.enabled=true,load_balancing.cross_zone.enabled=true,zonal_shift.config.enabled=true'
    service.beta.kubernetes.io/aws-load-balancer-nlb-target-type: ip
    service.beta.kubernetes.io/aws-load-balancer-scheme: internal
    service.beta.kubernetes.io/aws-load-balancer-target-group-attributes: deregistration_delay.timeout_seconds=25
    service.beta.kubernetes.io/aws-load-balancer-type: external
spec:
  type: LoadBalancer
  selector: {cnpg.io/poolerName: postgres-main-pool}
  ports: [{name: postgres, port: 5432, targetPort: 5432}]
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: postgres-main.queries
  namespace: shop
  labels: {app.kubernetes.io/component: database, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: postgres, app.kubernetes.io/part-of: shop, cnpg.io/reload: 'true', hagen.dev/region: us-east-1}
  annotations:
    hagen.dev/epoch: '0'
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
data:
  # The alert PostgresReplayPaused reads this.
  queries: |
    hagen_replay:
      query: SELECT CASE WHEN pg_catalog.pg_is_in_recovery() THEN pg_catalog.pg_is_wal_replay_paused() ELSE false END AS paused
      metrics:
        - paused: {usage: GAUGE, description: Whether the replay of WAL is paused}
---
# Members and pool both carry this label and a port called metrics.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: postgres-main
  namespace: shop
  labels: {app.kubernetes.io/component: database, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: postgres, app.kubernetes.io/part-of: shop, hagen.dev/region: us-east-1}
  annotations:
    hagen.dev/epoch: '0'
spec:
  attachMetadata: {node: true}
  selector:
    matchLabels:
      cnpg.io/cluster: postgres-main
  podMetricsEndpoints:
    - port: metrics
      interval: '30s'
      relabelings:
        - targetLabel: region
          replacement: us-east-1
        - {targetLabel: zone, sourceLabels: [__meta_kubernetes_node_label_topology_kubernetes_io_zone]}
    - port: fence
      interval: '30s'
      relabelings:
        - targetLabel: region
          replacement: us-east-1
        - {targetLabel: zone, sourceLabels: [__meta_kubernetes_node_label_topology_kubernetes_io_zone]}
---
# Port 8000 is a member's status. Ports 443 and 6443 lead to the Kubernetes API, which no peer matches on every network plugin.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: postgres-main
  namespace: shop
  labels: {app.kubernetes.io/component: database, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: postgres, app.kubernetes.io/part-of: shop, hagen.dev/region: us-east-1}
  annotations:
    hagen.dev/epoch: '0'
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/component: database, cnpg.io/cluster: postgres-main}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{protocol: TCP, port: 5432}, {protocol: TCP, port: 8000}]
      from:
        - {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: cnpg-system}}}
    - ports: [{protocol: TCP, port: 5432}, {protocol: TCP, port: 8000}]
      from:
        - {podSelector: {matchLabels: {app.kubernetes.io/component: database, cnpg.io/cluster: postgres-main}}}
    - ports: [{protocol: TCP, port: 5432}]
      from:
        - {podSelector: {matchLabels: {cnpg.io/poolerName: postgres-main-pool}}}
    - ports: [{protocol: TCP, port: 5432}]
      from:
        - {ipBlock: {cidr: '10.0.0.0/8'}}
        - {ipBlock: {cidr: '172.16.0.0/12'}}
        - {ipBlock: {cidr: '192.168.0.0/16'}}
        - {ipBlock: {cidr: '100.64.0.0/10'}}
        - {ipBlock: {cidr: 'fc00::/7'}}
    - ports: [{protocol: TCP, port: 9187}]
      from:
        - {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}
    - ports: [{protocol: TCP, port: 5432}]
      from:
        - {podSelector: {matchLabels: {app.kubernetes.io/component: job, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/name: test-restore, app.kubernetes.io/part-of: shop}}}
  egress:
    - ports: [{protocol: TCP, port: 443}, {protocol: TCP, port: 6443}]
    - ports: [{protocol: TCP, port: 443}]
      to:
        - {ipBlock: {cidr: '0.0.0.0/0'}}
        - {ipBlock: {cidr: '::/0'}}
        - {ipBlock: {cidr: '10.0.0.0/8'}}
        - {ipBlock: {cidr: '172.16.0.0/12'}}
        - {ipBlock: {cidr: '192.168.0.0/16'}}
        - {ipBlock: {cidr: '100.64.0.0/10'}}
        - {ipBlock: {cidr: 'fc00::/7'}}
    - ports: [{protocol: TCP, port: 80}]
      to:
        - {ipBlock: {cidr: '169.254.170.23/32'}}
        - {ipBlock: {cidr: 'fd00:ec2::23/128'}}
    - ports: [{protocol: TCP, port: 5432}, {protocol: TCP, port: 8000}]
      to:
        - {podSelector: {matchLabels: {cnpg.io/cluster: postgres-main}, matchExpressions: [{key: cnpg.io/poolerName, operator: DoesNotExist}]}}
    - ports: [{protocol: TCP, port: 5432}]
      to:
        - {ipBlock: {cidr: '0.0.0.0/0'}}
        - {ipBlock: {cidr: '::/0'}}
        - {ipBlock: {cidr: '10.0.0.0/8'}}
        - {ipBlock: {cidr: '172.16.0.0/12'}}
        - {ipBlock: {cidr: '192.168.0.0/16'}}
        - {ipBlock: {cidr: '100.64.0.0/10'}}
        - {ipBlock: {cidr: 'fc00::/7'}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: postgres-main-pool
  namespace: shop
  labels: {app.kubernetes.io/component: pool, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: pgbouncer, app.kubernetes.io/part-of: shop, hagen.dev/region: us-east-1}
  annotations:
    hagen.dev/epoch: '0'
spec:
  podSelector:
    matchLabels: {cnpg.io/poolerName: postgres-main-pool}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{protocol: TCP, port: 5432}]
      from:
        - {podSelector: {matchLabels: {app.kubernetes.io/component: service, app.kubernetes.io/name: api, app.kubernetes.io/part-of: shop}}}
    - ports: [{protocol: TCP, port: 5432}]
      from:
        - {ipBlock: {cidr: '10.0.0.0/8'}}
        - {ipBlock: {cidr: '172.16.0.0/12'}}
        - {ipBlock: {cidr: '192.168.0.0/16'}}
        - {ipBlock: {cidr: '100.64.0.0/10'}}
        - {ipBlock: {cidr: 'fc00::/7'}}
    - ports: [{protocol: TCP, port: 9127}, {protocol: TCP, port: 9189}]
      from:
        - {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}
  egress:
    - ports: [{protocol: TCP, port: 5432}]
      to:
        - {podSelector: {matchLabels: {cnpg.io/cluster: postgres-main}, matchExpressions: [{key: cnpg.io/poolerName, operator: DoesNotExist}]}}
    - ports: [{protocol: TCP, port: 443}, {protocol: TCP, port: 6443}]
    - ports: [{protocol: TCP, port: 5432}]
      to:
        - {ipBlock: {cidr: '0.0.0.0/0'}}
        - {ipBlock: {cidr: '::/0'}}
        - {ipBlock: {cidr: '10.0.0.0/8'}}
        - {ipBlock: {cidr: '172.16.0.0/12'}}
        - {ipBlock: {cidr: '192.168.0.0/16'}}
        - {ipBlock: {cidr: '100.64.0.0/10'}}
        - {ipBlock: {cidr: 'fc00::/7'}}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: postgres-main.archive
  namespace: shop
  labels: {app.kubernetes.io/component: database, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: postgres, app.kubernetes.io/part-of: shop, hagen.dev/region: us-east-1}
  annotations:
    hagen.dev/epoch: '0'
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
data:
  sitecustomize.py: |
    """Keeps a failover from waiting for the object store, and a restore from ending early.

    The operator owns restore_command and archive_command, and both end in a Barman program in the plugin's sidecar. Python runs
    this module before each of those programs. If the module is missing or fails, the program runs as usual (F-CN-134).
    """
    import contextlib
    import fcntl
    import os
    import re
    import shutil
    import subprocess
    import sys
    import threading
    import time
    from pathlib import Path
    from typing import IO

    # The seconds for which a standby that has streamed waits for a file.
    FETCH_WAIT = 2
    # The seconds between the starts of two fetches that take longer. The sidecar never collects the process of such a fetch.
    OVERDUE_INTERVAL = 30
    # The seconds for which a primary that has shut down goes on archiving.
    ARCHIVE_WAIT = 10
    # The seconds between two attempts of a restore.
    RETRY_PAUSE = 5

    # Barman's exit statuses.
    FOUND, MISSING, UNREACHABLE, MISUSED = 0, 1, 2, 3
    SEGMENT = re.compile("[0-9A-F]{24}")

    DATA = Path(os.environ["PGDATA"])
    SPOOL = Path(os.environ["SPOOL_DIRECTORY"])
    # Files that were fetched in the background, until PostgreSQL asks for them again.
    FETCHED = SPOOL.with_name("hagen-fetched")
    # Barman's answers since the standby last streamed: a segment and a status in each line. They must outlast the pod.
    ANSWERS = DATA / "pg_wal/archive-answers"


    def log(message: str) -> None:
        # Nobody reads the output of a fetch that is overdue.
        with contextlib.suppress(OSError):
            os.write(2, message.rstrip().encode() + b"\n")


    def run_barman(destination: Path) -> int:
        """Runs the program that Python was about to run, without this module. Its last argument is the destination."""
        environment = {name: value for name, value in os.environ.items() if name != "PYTHONPATH"}
        command = [sys.executable, *sys.argv[:-1], str(destination)]
        result = subprocess.run(command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        if result.stdout:
            log(result.stdout.decode(errors="replace"))
        # A negative status stands for a signal.
        return result.returncode if result.returncode >= 0 else UNREACHABLE


    def fetch_until_answered(name: str, destination: Path) -> int:
        """The operator reports every error as a missing file, which PostgreSQL takes for the end of the WAL (F-PG-22)."""
        while (status := run_barman(destination)) not in (FOUND, MISSING, MISUSED):
            log(f"The restore waits for {name}, and asks the object store again in {RETRY_PAUSE} s.")
            time.sleep(RETRY_PAUSE)
        return status


    def follows_own_primary() -> bool:
        """The first instance of a replica cluster follows another region instead. It needs the archive most when that is lost."""
        return f"host={os.environ['CLUSTER_NAME']}-rw " in (DATA / "override.conf").read_text()


    def is_replaying() -> bool:
        """Whether the newest WAL came from the archive, and the archive may have more."""
        if not ANSWERS.exists():
            return False
        answers = [line.split() for line in ANSWERS.read_text().splitlines()]
        segments = (path for path in (DATA / "pg_wal").iterdir() if SEGMENT.fullmatch(path.name))
        newest = max(segments, key=written_at).name
        # The first 8 digits are the timeline, and the others the position.
        has_ended = any(answer[1:] == [str(MISSING)] and answer[0][8:] > newest[8:] for answer in answers)
        return [newest, str(FOUND)] in answers and not has_ended


    def written_at(segment: Path) -> int:
        try:
            return segment.stat().st_mtime_ns
        except FileNotFoundError:
            # PostgreSQL has just recycled it.
            return 0


    def record_answer(name: str, status: int) -> int:
        if SEGMENT.fullmatch(name):
            with ANSWERS.open("a") as answers:
                answers.write(f"{name} {status}\n")
        return status


    def try_lock(kind: str) -> IO[str] | None:
        """One fetch of each kind runs at a time. The lock ends with the last process that has the file open."""
        lock = (FETCHED / f"{kind}.lock").open("a")
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            lock.close()
            return None
        return lock


    def fetch_in_background(name: str, kind: str) -> None:
        started = time.monotonic()
        # A segment that nobody has asked for again has been streamed since.
        for path in FETCHED.iterdir():
            if kind == "segment" and SEGMENT.fullmatch(path.name):
                path.unlink()

        partial = FETCHED / f"{kind}.partial"
        status = run_barman(partial)
        elapsed = time.monotonic() - started
        if status == FOUND:
            partial.rename(FETCHED / name)
        elif elapsed > FETCH_WAIT:
            time.sleep(max(OVERDUE_INTERVAL - elapsed, 0))
        sys.exit(status)


    def deliver(name: str, destination: Path) -> int:
        shutil.copyfile(FETCHED / name, destination)
        # PostgreSQL asks for the same history several times.
        if SEGMENT.fullmatch(name):
            (FETCHED / name).unlink()
        return record_answer(name, FOUND)


    def fetch_briefly(name: str, destination: Path) -> int:
        """A fetch that takes too long goes on, and a later call delivers its file: a standby asks again every few seconds."""
        # Only this function needs the module, and its import would slow every upload.
        import multiprocessing

        if (FETCHED / name).exists():
            return deliver(name, destination)
        FETCHED.mkdir(exist_ok=True)
        kind, other_kind = ("segment", "history") if SEGMENT.fullmatch(name) else ("history", "segment")
        lock = try_lock(kind)
        if not lock:
            return UNREACHABLE

        fetch = multiprocessing.get_context("fork").Process(target=fetch_in_background, args=(name, kind))
        fetch.start()
        # If a fetch of the other kind is overdue, this one would be late too.
        if try_lock(other_kind):
            fetch.join(FETCH_WAIT)
        if fetch.exitcode is None:
            log(f"The object store has not answered for {name} yet. This standby has streamed, so it goes on without the file.")
            return UNREACHABLE
        return deliver(name, destination) if fetch.exitcode == FOUND else fetch.exitcode


    def fetch_wal(name: str, destination: Path) -> int | None:
        """Returns the exit status, or None if Barman is to run as usual."""
        is_awaited = destination.name in ("RECOVERYXLOG", "RECOVERYHISTORY")
        is_fetched_ahead = destination.is_relative_to(SPOOL)
        if (DATA / "recovery.signal").exists():
            return fetch_until_answered(name, destination) if is_awaited else None
        # pg_rewind and the probes of `hagen recover` have other destinations. standby.signal would not identify a standby,
        # because a promotion removes it before it asks for the last file.
        if not (is_awaited or is_fetched_ahead) or not follows_own_primary():
            return None

        if is_replaying():
            return record_answer(name, run_barman(destination))
        if is_fetched_ahead:
            # The plugin waits for these too. After MISSING it would refuse PostgreSQL's next request.
            return UNREACHABLE
        if SEGMENT.fullmatch(name):
            ANSWERS.unlink(missing_ok=True)
        return fetch_briefly(name, destination)


    def seconds_since_shutdown() -> float:
        """The time since a primary wrote its last checkpoint, if it still waits for its archiver. Otherwise 0."""
        control = DATA / "global/pg_control"
        try:
            is_stopping = "stopping" in (DATA / "postmaster.pid").read_text().split()
            # The state follows the system's identifier and two versions. 1 means "shut down".
            has_shut_down = is_stopping and int.from_bytes(control.read_bytes()[16:20], sys.byteorder) == 1
            return time.time() - control.stat().st_mtime if has_shut_down else 0
        except OSError:
            return 0


    def limit_upload() -> None:
        """No standby is promoted until the primary has ended. It keeps the rest of its WAL, and archives that at its next start."""
        while seconds_since_shutdown() < ARCHIVE_WAIT:
            time.sleep(0.5)
        log(f"PostgreSQL shut down more than {ARCHIVE_WAIT} s ago. This instance archives the file when it starts again.")
        os._exit(UNREACHABLE)


    def main() -> None:
        program = Path(sys.argv[0]).name
        if program == "barman-cloud-wal-archive":
            threading.Thread(target=limit_upload, daemon=True).start()
        elif program == "barman-cloud-wal-restore":
            status = fetch_wal(sys.argv[-2], Path(sys.argv[-1]))
            if status is not None:
                # Python is still starting, and would turn sys.exit into a fatal error.
                os._exit(status)


    main()
