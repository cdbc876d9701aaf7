# The scheduled test restore (times in UTC). Its job creates the Cluster verified-main, examines it and deletes it.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: postgres-main.verify
  namespace: minimal
  labels: {app.kubernetes.io/component: job, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: test-restore, app.kubernetes.io/part-of: minimal, hagen.dev/region: home}
automountServiceAccountToken: false
---
# The job can change no Cluster but the copy.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: postgres-main.verify
  namespace: minimal
  labels: {app.kubernetes.io/component: job, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: test-restore, app.kubernetes.io/part-of: minimal, hagen.dev/region: home}
rules:
  - apiGroups: [postgresql.cnpg.io]
    resources: [clusters]
    resourceNames:
      - verified-main
    verbs: [get, create, patch, delete]
  - apiGroups: [barmancloud.cnpg.io]
    resources: [objectstores]
    resourceNames:
      - postgres-main
    verbs: [get]
  - apiGroups: ['']
    resources: [secrets]
    resourceNames:
      - verified-main-superuser
    verbs: [get]
  - apiGroups: ['']
    resources: [persistentvolumeclaims, pods, pods/log]
    resourceNames:
      - verified-main-1
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: postgres-main.verify
  namespace: minimal
  labels: {app.kubernetes.io/component: job, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: test-restore, app.kubernetes.io/part-of: minimal, hagen.dev/region: home}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: postgres-main.verify
subjects:
  - kind: ServiceAccount
    name: postgres-main.verify
    namespace: minimal
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: postgres-main.verify
  namespace: minimal
  labels: {app.kubernetes.io/component: job, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: test-restore, app.kubernetes.io/part-of: minimal, hagen.dev/region: home}
  annotations:
    kustomize.toolkit.fluxcd.io/substitute: disabled
data:
  copy.yaml: |
    # This Cluster has no `plugins`, so it neither archives nor applies the retention. verify.sh fills in the owner and the moment.
    apiVersion: postgresql.cnpg.io/v1
    kind: Cluster
    metadata:
      name: verified-main
      namespace: minimal
      annotations:
        hagen.dev/test-restore: postgres-main
      ownerReferences: []
    spec:
      instances: 1
      enablePDB: false
      # The operator generates a password that only this copy accepts.
      enableSuperuserAccess: true
      # The object store already trusts the account of the members.
      serviceAccountName: postgres-main
      smartShutdownTimeout: 5
      stopDelay: 30
      imageName: ghcr.io/cloudnative-pg/postgresql:17.12-standard-trixie
      storage:
        size: '20Gi'
      resources: {requests: {cpu: '500m', memory: '1Gi'}, limits: {memory: '1Gi'}}
      inheritedMetadata:
        labels: {app.kubernetes.io/part-of: minimal, hagen.dev/region: home}
      # The plugin's sidecar mounts this too, at /projected. A pod also starts without the ConfigMap.
      projectedVolumeTemplate:
        sources:
          - configMap:
              name: postgres-main.archive
              items: [{key: sitecustomize.py, path: hagen/sitecustomize.py}]
              optional: true
      postgresql:
        parameters:
          archive_timeout: '120s'
          max_logical_replication_workers: '0'
          max_slot_wal_keep_size: '4GB'
      bootstrap:
        recovery:
          source: backups_to_restore
          database: minimal
          owner: minimal
          recoveryTarget:
            targetTime: MOMENT
      externalClusters:
        - {name: backups_to_restore, plugin: {name: barman-cloud.cloudnative-pg.io, isWALArchiver: false, parameters: {barmanObjectName: postgres-main, serverName: home}}}
  verify.sh: |
    #!/bin/bash
    # Has the operator restore a copy to a random moment. Reads every row of every database, runs the data checks, reports the
    # duration and deletes the copy (R-BK-13). To repeat a test, set HAGEN_MOMENT to the time that it printed.
    set -euo pipefail
    printf -v namespace %s minimal
    printf -v archive %s home
    source=postgres-main copy=verified-main server=postgres-main-rw
    account=/var/run/secrets/kubernetes.io/serviceaccount
    core=/api/v1/namespaces/$namespace
    cluster=/apis/postgresql.cnpg.io/v1/namespaces/$namespace/clusters/$copy
    export LC_ALL=C PGSSLMODE=require PGCONNECT_TIMEOUT=10 PGAPPNAME=hagen-test-restore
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

    for program in awk base64 openssl pg_dump psql timeout; do
        command -v "$program" >/dev/null || fail "the image of the cluster lacks $program"
    done
    at_least 1.1.0 OpenSSL 'older versions cannot check the name of the API server' openssl version
    at_least 17 pg_dump 'it refuses a newer server' pg_dump --version

    # api METHOD PATH [TYPE BODY]: calls the Kubernetes API, and sets `code` and `answer`. The image has neither kubectl nor curl.
    # The API may be away for a while during a restore of hours, so this retries.
    api() {
        local host=${KUBERNETES_SERVICE_HOST:?} body=${4:-} _
        [[ $host != *:* ]] || host="[$host]"
        for _ in {1..30}; do
            answer=$({
                printf '%s\r\n' "$1 $2 HTTP/1.0" 'Host: kubernetes.default.svc' "Authorization: Bearer $(< "$account/token")" \
                    'Accept: application/yaml' "Content-Type: ${3:-application/json}" "Content-Length: $(printf %s "$body" | wc -c)" ''
                printf %s "$body"
            } | timeout 40 openssl s_client -quiet -connect "$host:${KUBERNETES_SERVICE_PORT:?}" -CAfile "$account/ca.crt" \
                -no-CApath -verify_return_error -verify_hostname kubernetes.default.svc 2> /tmp/openssl.log) || true
            code=${answer:9:3} answer=${answer#*$'\r\n\r\n'}
            if [[ $code == [24]?? && $code != 429 ]]; then return 0; fi
            sleep 10
        done
        fail "the Kubernetes API does not answer $1 $2: ${answer:-$(< /tmp/openssl.log)}"
    }
    must() { api "$@"; [[ $code == 2?? ]] || fail "$1 $2 failed: $answer"; }
    exists() { api GET "$1"; [[ $code == 200 || $code == 404 ]] || fail "GET $1 failed: $answer"; [ "$code" = 200 ]; }

    # field PATH: prints a value of the answer, such as status.phase. The API server indents each level by two blanks.
    field() {
        awk -v wanted=".$1" '{
            gsub(/"/, ""); depth = (match($0, /[^ ]/) + 1) / 2; key = $1; sub(/:$/, "", key)
            path[depth] = path[depth - 1] "." key
            if (path[depth] == wanted) { sub(/^[^:]*: */, ""); print }
        }' <<< "$answer"
    }

    # delete_copy UID: with the precondition, a run never deletes the copy of a later run.
    delete_copy() {
        api DELETE "$cluster" application/json '{"preconditions": {"uid": "'"$1"'"} }'
        [[ $code == 2?? || $code == 40[49] ]] || fail "$copy cannot be deleted: $answer"
    }

    # The leading blank keeps psql from reading the text as one of its own commands.
    query() { psql --no-psqlrc --quiet --tuples-only --no-align --command=" $1"; }

    # Reads the JSON log of an instance, and prints PostgreSQL's messages and the errors.
    log_messages() {
        sed -nE -e 's/.*"message":"(([^"\\]|\\.)*)".*/\1/p' -e t \
            -e 's/.*"error":"(([^"\\]|\\.)*)".*/\1/p' -e t -e 's/.*"msg":"(([^"\\]|\\.)*ERROR([^"\\]|\\.)*)".*/\1/p' |
            grep -vE '^(the database system is|archive command failed|archiving write-ahead)'
    }

    # Fails the test unless the copy, which the operator calls unrecoverable, deserves another attempt.
    check_attempts() {
        local restarts
        # Operator 1.30 restores in a Job before it creates this pod, and reports the phase only when that Job has given up.
        if ! exists "$core/pods/$copy-1"; then
            uid=''
            fail "the restore to $moment failed. The pods of $copy have the cause in their logs, and stay until you delete this Job or the next run starts"
        fi
        # From 1.31 on, an init container of the pod restores, and its first restart sets the phase.
        restarts=$(field status.-.restartCount | sort -n | tail -n 1)
        if [[ $restarts = [12] ]]; then return; fi
        # The kubelet would download the backup again and again. So the copy is deleted, and its log is kept here.
        api GET "$core/pods/$copy-1/log?container=bootstrap-instance&previous=true&tailLines=200"
        log_messages <<< "$answer" | tail -n 20 || say "$answer"
        fail "the restore to $moment failed. The log of its last attempt is above"
    }

    # --- Choose the moment

    must GET "/apis/barmancloud.cnpg.io/v1/namespaces/$namespace/objectstores/$source"
    first=$(field "status.serverRecoveryWindow.$archive.firstRecoverabilityPoint")
    [ -n "$first" ] || fail "the archive $archive has no backup yet"
    # The plugin rounds the end of the backup down. The oldest moments are left out, because they may expire during the test.
    first=$(($(date -u -d "$first" +%s) + 1))
    # Before the cutover of a migration, the database was empty.
    if [[ $answer =~ \"hagen\.dev/migrated-at\":\ *\"([-0-9T:]+Z)\" ]]; then
        migrated=$(date -u -d "${BASH_REMATCH[1]}" +%s)
        first=$((first > migrated ? first : migrated))
    fi
    sleep 1
    now=$(date -u +%s)
    first=$((first > now - 2505600 ? first : now - 2505600))
    moment=$((first + (RANDOM * 32768 + RANDOM) % (now > first ? now - first : 1)))
    if [ -n "${HAGEN_MOMENT:-}" ]; then moment=$(date -u -d "$HAGEN_MOMENT" +%s) || fail 'HAGEN_MOMENT is not a time'; fi
    moment=$(date -u -d "@$moment" +%Y-%m-%dT%H:%M:%SZ)
    say "the moment is $moment"

    # PostgreSQL recognises a moment only by a later commit, and an idle database has none. So commit an empty transaction, which
    # changes no data, and wait for its WAL. A restore that then ends before the moment has met a gap in the archive.
    export PGHOST=$server
    for try in {1..30}; do
        if query 'SELECT txid_current()' >/dev/null && segment=$(query 'SELECT pg_walfile_name(pg_current_wal_insert_lsn())'); then break; fi
        [ "$try" != 30 ] || fail "$server takes no transaction"
        sleep 5
    done
    say "waiting until $segment is archived"
    deadline=$((SECONDS + 420))
    until [ "$(query "SELECT last_archived_wal >= '$segment' COLLATE \"C\" FROM pg_stat_archiver")" = t ]; do
        [ "$SECONDS" -lt "$deadline" ] || { say "$segment is not archived yet; trying without it" >&2; break; }
        sleep 5
    done

    # --- Restore

    if exists "$cluster"; then
        [ "$(field metadata.annotations.hagen.dev/test-restore)" = "$source" ] || fail "the Cluster $copy exists and is no test restore"
        say 'deleting the copy of an earlier run'
        delete_copy "$(field metadata.uid)"
    fi
    deadline=$((SECONDS + 900))
    while exists "$cluster" || exists "$core/persistentvolumeclaims/$copy-1" || exists "$core/secrets/$copy-superuser"; do
        [ "$SECONDS" -lt "$deadline" ] || fail "the volume or the Secret of an earlier $copy is still there"
        sleep 5
    done
    uid=''
    trap '[ -z "$uid" ] || delete_copy "$uid"' EXIT
    trap 'exit 1' INT TERM
    manifest=$(sed -e "s/^\( *targetTime:\) MOMENT$/\1 '$moment'/" \
        -e "s/^\(  ownerReferences:\) \[\]$/\1 [{apiVersion: v1, kind: Pod, name: '${POD_NAME:?}', uid: '${POD_UID:?}'}]/" /etc/job/copy.yaml)
    started=$SECONDS
    # RBAC can limit an apply to one name, but not a POST.
    must PATCH "$cluster?fieldManager=test-restore&fieldValidation=Strict" application/apply-patch+yaml "$manifest"
    uid=$(field metadata.uid) phase=''
    # A ready member is not enough: the operator restarts it once after a restore.
    until [ "$phase" = 'Cluster in healthy state' ] && [ "$(field status.readyInstances)" = 1 ]; do
        sleep 5
        must GET "$cluster"
        [ "$(field metadata.uid)" = "$uid" ] || fail 'a later run has replaced the copy'
        [ "$phase" = "$(field status.phase)" ] || { phase=$(field status.phase); say "$copy: $phase"; }
        [[ $phase != *unrecoverable* ]] || check_attempts
    done
    restored=$((SECONDS - started))

    # --- Examine the copy

    must GET "$core/secrets/$copy-superuser"
    PGPASSWORD=$(field data.password | base64 -d)
    export PGHOST=$copy-rw PGUSER=postgres PGDATABASE=postgres PGPASSWORD
    export PGOPTIONS="-c default_transaction_read_only=on -c statement_timeout=1h -c hagen.moment=$moment"
    # The Service and the password follow the pod's readiness.
    for try in {1..30}; do
        if databases=$(query 'SELECT datname FROM pg_database WHERE datallowconn'); then break; fi
        [ "$try" != 30 ] || fail "$PGHOST takes no connection"
        sleep 5
    done
    while IFS= read -r database; do
        # This reads every row, but no index page. Waiting for it in the background lets the trap run at once.
        PGDATABASE=$database pg_dump --format=plain >/dev/null &
        wait $! || fail "the database $database cannot be read at $moment"
    done <<< "$databases"
    say "restored in $restored s, read after $((SECONDS - started)) s"
    say 'the longest drill belongs in assessment.constants, as' restore/postgres.main": {worst: ${restored}s, basis: measured, date: $(date -u +%F)}"
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: postgres-main-verify
  namespace: minimal
  labels: {app.kubernetes.io/component: job, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: test-restore, app.kubernetes.io/part-of: minimal, hagen.dev/region: home}
spec:
  schedule: '0 4 * * 0'
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 3600
  successfulJobsHistoryLimit: 3
  failedJobsHistoryLimit: 3
  jobTemplate:
    metadata:
      labels: {app.kubernetes.io/component: job, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: test-restore, app.kubernetes.io/part-of: minimal, hagen.dev/region: home}
    spec:
      # A second try would draw another moment and hide the failure. Only an evicted pod is replaced.
      backoffLimit: 0
      podFailurePolicy:
        rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget, status: 'True'}]}]
      activeDeadlineSeconds: 86400
      template:
        metadata:
          labels: {app.kubernetes.io/component: job, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: test-restore, app.kubernetes.io/part-of: minimal, hagen.dev/region: home}
        spec:
          restartPolicy: Never
          serviceAccountName: postgres-main.verify
          automountServiceAccountToken: true
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 26
            runAsGroup: 26
            fsGroup: 26
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: test-restore
              image: ghcr.io/cloudnative-pg/postgresql:17.12-standard-trixie
              command: [bash, /etc/job/verify.sh]
              env:
                - name: POD_NAME
                  valueFrom:
                    fieldRef:
                      apiVersion: v1
                      fieldPath: metadata.name
                - name: POD_UID
                  valueFrom:
                    fieldRef:
                      apiVersion: v1
                      fieldPath: metadata.uid
                - name: HOME
                  value: /tmp
                - name: PGDATABASE
                  value: minimal
                - name: PGUSER
                  value: minimal
                - name: PGPASSWORD
                  valueFrom:
                    secretKeyRef:
                      name: postgres-main-app
                      key: password
              resources:
                requests: {cpu: 250m, memory: 256Mi}
                limits: {memory: 2Gi}
              securityContext:
                allowPrivilegeEscalation: false
                capabilities:
                  drop:
                    - ALL
                readOnlyRootFilesystem: true
              volumeMounts:
                - {name: script, mountPath: /etc/job, readOnly: true}
                - {name: tmp, mountPath: /tmp}
          volumes:
            - name: script
              configMap:
                name: postgres-main.verify
            - {name: tmp, emptyDir: {}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: postgres-main.verify
  namespace: minimal
  labels: {app.kubernetes.io/component: job, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: test-restore, app.kubernetes.io/part-of: minimal, hagen.dev/region: home}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/component: job, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/name: test-restore, app.kubernetes.io/part-of: minimal}
  policyTypes: [Ingress, Egress]
  egress:
    - ports: [{protocol: TCP, port: 5432}]
      to:
        - {podSelector: {matchLabels: {cnpg.io/cluster: postgres-main}, matchExpressions: [{key: cnpg.io/poolerName, operator: DoesNotExist}]}}
        - {podSelector: {matchLabels: {cnpg.io/cluster: verified-main}}}
    - ports: [{protocol: TCP, port: 443}, {protocol: TCP, port: 6443}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: postgres-main.verify-copy
  namespace: minimal
  labels: {app.kubernetes.io/component: job, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: test-restore, app.kubernetes.io/part-of: minimal, hagen.dev/region: home}
spec:
  podSelector:
    matchLabels: {cnpg.io/cluster: verified-main}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{protocol: TCP, port: 5432}, {protocol: TCP, port: 8000}]
      from:
        - {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: cnpg-system}}}
    - ports: [{protocol: TCP, port: 5432}]
      from:
        - {podSelector: {matchLabels: {app.kubernetes.io/component: job, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/name: test-restore, app.kubernetes.io/part-of: minimal}}}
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
