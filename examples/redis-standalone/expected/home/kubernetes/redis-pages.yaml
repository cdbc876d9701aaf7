# Redis pages, a standalone server. It has no disruption budget, because a budget for one pod either allows every
# eviction or blocks every drain.
#
# The address for clients.
apiVersion: v1
kind: Service
metadata:
  name: redis-pages
  namespace: notes
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-pages
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: notes
    hagen.dev/region: home
  annotations:
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  selector:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-pages
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: notes
    hagen.dev/redis-server: ephemeral
  ports:
    - name: redis
      port: 6379
      targetPort: redis
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: redis-pages-scripts
  namespace: notes
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-pages
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: notes
    hagen.dev/region: home
  annotations:
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
    kustomize.toolkit.fluxcd.io/substitute: disabled
data:
  start.sh: |
    #!/bin/sh
    # Starts Redis pages in its pod.
    set -eu
    umask 077

    # An apply changes the mounted file at once. A container that restarts must keep the settings that fit its pod and its data.
    [ -e /run/redis/redis.conf ] || cp /etc/redis/redis.conf /run/redis/redis.conf
    # The server reads its users only now, so cli.sh needs this password even after the Secret has changed.
    [ -z "${OPERATOR_PASSWORD_FILE:-}" ] || cat "$OPERATOR_PASSWORD_FILE" >/run/redis/password

    mounted=/run/secrets/tls
    loaded=/run/redis/tls-$SERVER_PORT
    fingerprint() { cat "$1/ca.crt" "$1/tls.crt" "$1/tls.key" | cksum; }
    record_certificate() { cp -f "$mounted/ca.crt" "$mounted/tls.crt" "$mounted/tls.key" "$loaded"; }

    # Redis does not notice a renewed certificate by itself.
    load_renewed_certificates() {
      while sleep 20; do
        [ "$(fingerprint "$mounted")" != "$(fingerprint "$loaded")" ] || continue
        if timeout 10 sh /scripts/cli.sh config set tls-cert-file "$mounted/tls.crt" >/dev/null; then
          record_certificate
          echo 'start.sh: the renewed certificate is served'
        fi
      done
    }
    if [ -d "$mounted" ]; then
      mkdir -p "$loaded"
      record_certificate
      load_renewed_certificates &
    fi

    # Redis 8's image bundles JSON, search, time series and Bloom filters. Its entrypoint would load them, but this script replaces it.
    for module in /usr/local/lib/redis/modules/*.so; do
      if [ -s "$module" ] && [ -x "$module" ]; then set -- "$@" --loadmodule "$module"; fi
    done
    exec redis-server /run/redis/redis.conf "$@"
  cli.sh: |
    #!/bin/sh
    # Runs redis-cli as the operator against the server in this pod: cli.sh COMMAND...
    # The pod's variables and volumes show how the server was started. The mounted redis.conf may be newer.
    set -eu
    loaded=/run/redis/tls-$SERVER_PORT
    if [ -d "$loaded" ]; then
      # Present the certificate that the server has loaded. Skip the verification, so that an expiry does not lock you out.
      set -- --tls --insecure --cert "$loaded/tls.crt" --key "$loaded/tls.key" "$@"
    fi
    if [ -n "${OPERATOR_PASSWORD_FILE:-}" ]; then
      REDISCLI_AUTH=$(cat /run/redis/password)
      export REDISCLI_AUTH
      set -- --user operator "$@"
    fi
    exec redis-cli -e -h localhost -p "$SERVER_PORT" "$@"
  probe.sh: |
    #!/bin/sh
    # The probes of this pod.
    #
    #   probe.sh live    the server answers, even if it still loads its data or runs a long script
    #   probe.sh ready   the server has loaded its data
    set -eu
    answer=$(timeout 3 sh /scripts/cli.sh ping </dev/null 2>&1) || true
    case $answer in
    # A changed password, a full disk or too many connections must not cut off the clients that can still work.
    *PONG* | *NOAUTH* | *MISCONF* | *BUSY* | *'max number of clients'*) exit 0 ;;
    *LOADING*) [ "${1:-live}" != live ] || exit 0 ;;
    esac
    printf '%s\n' "$answer" >&2
    exit 1
  users.sh: |
    #!/bin/sh
    # Gives the users `app` and `default` in this pod the rights and passwords of the mounted users file. load-users.sh calls it.
    #
    #   users.sh RULES   exits with 3 unless both this script and the mounted file have these rules
    #
    # ACL LOAD would close connections, and would remove the old password in the middle of a rotation. ACL SETUSER does neither.
    set -eu
    app_rules='~* &* +@all -@admin -@dangerous +client|list +info'

    refuse() {
      echo "$*" >&2
      exit 3
    }

    # load PORT FILE: the commands go through standard input, because they contain the hashes of passwords.
    load() {
      accepted=$(sed -n -E 's/^user (app|default) on /ACL SETUSER \1 on /p' "$2" |
        REDISCLI_AUTH=$(cat /run/secrets/redis/operator-password) timeout 10 redis-cli -p "$1" --user operator |
        grep -c '^OK' || true)
      if [ "$accepted" != 2 ]; then
        echo "the server on port $1 has accepted $accepted of the 2 users from $2" >&2
        exit 1
      fi
    }

    [ "${1:-}" = "$app_rules" ] || refuse 'the applied manifests have other rules: render the current blueprint, and apply it'
    for user in app default; do
      mounted=$(sed -n -E "s/^user $user on( #[0-9a-f]+)+ //p" /run/secrets/redis/users.acl)
      [ "$mounted" = "$app_rules" ] || refuse "the users file in the Secret has other rules for $user: update it as README.md describes"
    done
    load 6379 /run/secrets/redis/users.acl
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: redis-pages
  namespace: notes
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-pages
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: notes
    hagen.dev/redis-server: ephemeral
    hagen.dev/region: home
  annotations:
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
    hagen.dev/rendered-digest: '329d783ed9'
data:
  redis.conf: |
    # Redis pages, a standalone server. Written by hagen: change the blueprint, not this file.

    # --- network
    # The NetworkPolicy controls who may connect.
    bind * -::*
    port 6379
    protected-mode yes
    aclfile /run/secrets/redis/users.acl
    # Detect a client on a dead host after a minute. Keep idle clients connected.
    tcp-keepalive 60
    timeout 0

    # --- disk
    dir /data
    dbfilename dump.rdb
    appendonly no
    save ""
    stop-writes-on-bgsave-error no

    # --- memory
    maxmemory 268435456
    # `use: cache` (R-RD-08).
    maxmemory-policy allkeys-lru
    lazyfree-lazy-eviction yes
    lazyfree-lazy-expire yes
    lazyfree-lazy-server-del yes

    # --- diagnostics
    slowlog-max-len 512
    latency-monitor-threshold 100
---
# Allow only the services that need Redis, its backup and Prometheus. The server opens no connection.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: redis-pages
  namespace: notes
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-pages
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: notes
    hagen.dev/region: home
  annotations:
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: cache
      app.kubernetes.io/instance: redis-pages
      app.kubernetes.io/name: redis
      app.kubernetes.io/part-of: notes
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: service
              app.kubernetes.io/name: web
              app.kubernetes.io/part-of: notes
      ports:
        - protocol: TCP
          port: 6379
---
apiVersion: apps/v1
# The server has no volume, so Kubernetes can replace it on any node and in any zone. It then starts empty.
kind: Deployment
metadata:
  name: redis-pages
  namespace: notes
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-pages
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: notes
    hagen.dev/redis-server: ephemeral
    hagen.dev/region: home
  annotations:
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
    # Shows roll.sh whether the API server has accepted this version.
    hagen.dev/rendered-digest: '329d783ed9'
spec:
  # Never scale this up: each pod would have other keys.
  replicas: 1
  # The old pod leaves the Service before the new pod starts. `Recreate` would wait for ever for the pod of a lost node.
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 0
      maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: cache
      app.kubernetes.io/instance: redis-pages
      app.kubernetes.io/name: redis
      app.kubernetes.io/part-of: notes
      hagen.dev/redis-server: ephemeral
  template:
    metadata:
      labels:
        app.kubernetes.io/component: cache
        app.kubernetes.io/instance: redis-pages
        app.kubernetes.io/managed-by: hagen
        app.kubernetes.io/name: redis
        app.kubernetes.io/part-of: notes
        hagen.dev/redis-server: ephemeral
        hagen.dev/region: home
      annotations:
        # A change to redis.conf makes the pod outdated.
        hagen.dev/configuration: '2310bcc8db'
    spec:
      automountServiceAccountToken: false
      # Variables such as REDIS_PORT for every Service would reach redis_exporter.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      tolerations:
        - key: node.kubernetes.io/not-ready
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 30
        - key: node.kubernetes.io/unreachable
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 30
      containers:
        - name: redis
          image: docker.io/library/redis:7.4.11@sha256:c6eabf748fc7a61dbb5a705c78bcf3d6377b1127a97d0ce965c11c44ba46896f
          imagePullPolicy: IfNotPresent
          command: [sh, /scripts/start.sh]
          env:
            - name: SERVER_PORT
              value: '6379'
            - name: OPERATOR_PASSWORD_FILE
              value: /run/secrets/redis/operator-password
          ports:
            - name: redis
              containerPort: 6379
              protocol: TCP
          resources:
            requests:
              cpu: '500m'
              memory: '427Mi'
            limits:
              # maxmemory 256Mi / 0.6: headroom for copy-on-write during a fork (R-RD-15)
              memory: '427Mi'
          # Loading the data counts as started: only a process that does not answer at all is restarted.
          startupProbe:
            exec:
              command: [sh, /scripts/probe.sh, live]
            periodSeconds: 5
            timeoutSeconds: 4
            failureThreshold: 60
          livenessProbe:
            exec:
              command: [sh, /scripts/probe.sh, live]
            periodSeconds: 10
            timeoutSeconds: 4
            failureThreshold: 6
          readinessProbe:
            exec:
              command: [sh, /scripts/probe.sh, ready]
            periodSeconds: 5
            timeoutSeconds: 4
            failureThreshold: 3
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: data
              mountPath: /data
            - name: configuration
              mountPath: /etc/redis
              readOnly: true
            - name: scripts
              mountPath: /scripts
              readOnly: true
            - name: run
              mountPath: /run/redis
            - name: tmp
              mountPath: /tmp
            - name: secrets
              mountPath: /run/secrets/redis
              readOnly: true
      volumes:
        - name: configuration
          configMap:
            name: redis-pages
        - name: scripts
          configMap:
            name: redis-pages-scripts
        - name: run
          emptyDir:
            medium: Memory
            sizeLimit: '1Mi'
        - name: tmp
          emptyDir:
            sizeLimit: '16Mi'
        - name: secrets
          projected:
            defaultMode: 288
            sources:
              - secret:
                  name: redis-pages
                  items:
                    - key: users.acl
                      path: users.acl
                    - key: operator-password
                      path: operator-password
        - name: data
          emptyDir:
            sizeLimit: '427Mi'
