# A separate copy of the database at an earlier time. `recover.sh --look` creates a job from this and sets the target.
apiVersion: v1
kind: ConfigMap
metadata:
  name: postgres-main-look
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
  look.sh: |
    #!/bin/bash
    # Restores to the target in the PGBACKREST_… environment variables, and serves reads until the job is deleted.
    set -euo pipefail
    umask 077
    data=/restore/data
    trap 'exit 0' TERM

    # A frozen server accepts a connection and never answers. This limits the login of psql, pg_dump and pgBackRest.
    export PGCONNECT_TIMEOUT=30
    # briefly COMMAND...: for a call that a working server answers at once. With --foreground, Ctrl-C still reaches it.
    # shellcheck disable=SC2317  # not every script has such a call
    briefly() { timeout --foreground --verbose 120 "$@"; }

    # A server that accepts reads pauses its replay where the primary raised a limit such as max_connections (F-PG-20). That looks
    # like the pause at the target, but the control file then has the higher value. So the copy restarts with that value.
    declare -A copy_limits=()

    # raise_copy_limits BIN DATA: raises `copy_limits` to the values in the control file. Fails if none has risen.
    raise_copy_limits() {
        local name value status=1
        while read -r name value; do
            [ "$value" -gt "${copy_limits[$name]:--1}" ] || continue
            copy_limits[$name]=$value
            status=0
        done < <(LC_ALL=C "$1/pg_controldata" -D "$2" | sed -n 's/xact/transaction/; s/^\(max_[a-z_]*\) setting:/\1/p')
        return "$status"
    }

    # replay_copy BIN DATA LOG OPTIONS CLIENT...: starts a restored copy, and waits for its replay. CLIENT runs the query that follows it.
    # Sets `state` to "target" or "end". Fails if the server stops before that.
    replay_copy() {
        local name options reported=$SECONDS
        local query="SELECT CASE WHEN NOT pg_is_in_recovery() THEN 'end' WHEN pg_is_wal_replay_paused() THEN 'target' END"
        state=
        while raise_copy_limits "$1" "$2"; do
            if "$1/pg_ctl" --pgdata="$2" status >/dev/null; then "$1/pg_ctl" --pgdata="$2" --wait --timeout=3600 stop || return 1; fi
            options=$4
            for name in "${!copy_limits[@]}"; do options+=" -c $name=${copy_limits[$name]}"; done
            state=
            # Before PostgreSQL 14, a limit that is too low stops the server instead.
            "$1/pg_ctl" --pgdata="$2" --wait --timeout=86400 --log="$3" --options="$options" start || continue
            until state=$("${@:5}" "$query") && [ -n "$state" ]; do
                "$1/pg_ctl" --pgdata="$2" status >/dev/null || break
                if [ $((SECONDS - reported)) -ge 60 ]; then
                    echo "waiting for the replay of the WAL; its log is $3"
                    reported=$SECONDS
                fi
                sleep 1
            done
        done
        [ -n "$state" ]
    }

    mkdir -p "$data"
    pgbackrest --stanza="$STANZA" --archive-mode=off restore
    # The copy has the passwords of the target time. Allow only this account, through a socket in the pod.
    echo 'local all all trust' >/tmp/hba
    # Override the primary's restored settings: no TCP port, no archiving, little memory, no synchronous standby.
    options="-p 5432 -c listen_addresses='' -c unix_socket_directories=/tmp -c archive_mode=off -c max_logical_replication_workers=0 -c cron.launch_active_jobs=off -c ssl=off -c hba_file=/tmp/hba -c shared_buffers=128MB -c synchronous_standby_names='' -c logging_collector=off"
    ask() { briefly psql --no-psqlrc --host=/tmp --port=5432 --username=postgres --dbname=postgres --tuples-only --no-align --set=ON_ERROR_STOP=1 --command="$1"; }
    replay_copy "$BIN" "$data" /restore/log "$options" ask || { tail -n 20 /restore/log >&2; exit 1; }
    last=$(ask "SELECT coalesce(pg_last_xact_replay_timestamp()::text, 'none after the backup')")
    echo "at the $state; the last transaction in it: $last" | tee /tmp/there
    while "$BIN/pg_ctl" --pgdata="$data" status >/dev/null; do
        sleep 5 &
        wait $!
    done
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: postgres-main-look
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
  # Never runs on a schedule.
  suspend: true
  schedule: 0 0 1 1 *
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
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
      backoffLimit: 0
      # End a forgotten job after a day, to free its volume.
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
            - name: look
              image: registry.example.com/store/postgres-patroni:16.4-4.1.5@sha256:618f9f7315683797fe8c75fb1833bdf7f9663bf996f6cc3bf9db2356a9d69f6a
              command: [/etc/pgbackrest/look/look.sh]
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
                requests:
                  cpu: '1'
                  memory: '2Gi'
                limits:
                  memory: '4Gi'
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
                - name: look
                  mountPath: /etc/pgbackrest/look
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
            - name: look
              configMap:
                name: postgres-main-look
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
