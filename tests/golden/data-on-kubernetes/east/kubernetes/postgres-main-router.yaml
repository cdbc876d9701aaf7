# HAProxy checks each member's Patroni to find the primary, and closes sessions to a previous primary (R-PG-20, R-PG-40). Pod labels
# cannot do this: with etcd nothing sets role labels, and a dead member cannot remove its own. A REST check detects a change
# within seconds.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: postgres-main-router
  namespace: store
  labels:
    app.kubernetes.io/component: router
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: haproxy
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: postgres-main-router
  namespace: store
  labels:
    app.kubernetes.io/component: router
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: haproxy
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
data:
  haproxy.cfg: |
    # HAProxy probes Patroni, not the database port: an isolated primary still answers there (R-PG-20, X-PT-4).
    global
        log stdout format raw local0 info
        maxconn 1000
        # At shutdown, open sessions have this long to finish.
        hard-stop-after 15s

    # Resolve member names repeatedly: a replaced pod has a new address.
    resolvers cluster
        parse-resolv-conf
        resolve_retries 3
        timeout resolve 1s
        timeout retry 1s
        hold valid 5s
        hold obsolete 30s
        # Keep the last address during a long cluster DNS outage. The health checks show whether it still works.
        hold nx 1h
        hold refused 1h
        hold timeout 1h
        hold other 1h

    defaults
        log global
        mode tcp
        option tcplog
        option dontlognull
        retries 2
        timeout queue 10s
        timeout connect 4s
        timeout check 2000ms
        # Pools keep idle connections for a long time. Keepalives detect dead ones.
        timeout client 30m
        timeout server 30m
        # A client or server that loses power does not close its connection. Drop it after 10 s + 3 x 5 s.
        option clitcpka
        clitcpka-idle 10s
        clitcpka-intvl 5s
        clitcpka-cnt 3
        option srvtcpka
        srvtcpka-idle 10s
        srvtcpka-intvl 5s
        srvtcpka-cnt 3
        # Mark a lost primary, or one whose Patroni hangs, down before the next one is promoted (R-PG-39):
        # inter + fall x timeout check + (fall - 1) x fastinter <= ttl - loop_wait (X-PT-17).
        # Close its sessions immediately instead of waiting for a TCP timeout (R-PG-40).
        default-server resolvers cluster init-addr last,libc,none inter 2000ms fastinter 1000ms downinter 2000ms fall 3 rise 2 on-marked-down shutdown-sessions tcp-ut 15s check-ssl verify required ca-file /etc/hagen/tls/ca.crt

    listen primary
        bind :5432 tcp-ut 30s
        option httpchk OPTIONS /primary
        http-check expect status 200
        server postgres-main-0 postgres-main-0.postgres-main-members.store.svc.cluster.local:5432 check port 8008 verifyhost postgres-main-0.postgres-main-members.store.svc.cluster.local
        server postgres-main-1 postgres-main-1.postgres-main-members.store.svc.cluster.local:5432 check port 8008 verifyhost postgres-main-1.postgres-main-members.store.svc.cluster.local
        server postgres-main-2 postgres-main-2.postgres-main-members.store.svc.cluster.local:5432 check port 8008 verifyhost postgres-main-2.postgres-main-members.store.svc.cluster.local

    listen replicas
        bind :5001 tcp-ut 30s
        balance leastconn
        # Do not read from a replica that lags more than a failover allows.
        option httpchk OPTIONS /replica?lag=16777216
        http-check expect status 200
        server postgres-main-0 postgres-main-0.postgres-main-members.store.svc.cluster.local:5432 check port 8008 verifyhost postgres-main-0.postgres-main-members.store.svc.cluster.local
        server postgres-main-1 postgres-main-1.postgres-main-members.store.svc.cluster.local:5432 check port 8008 verifyhost postgres-main-1.postgres-main-members.store.svc.cluster.local
        server postgres-main-2 postgres-main-2.postgres-main-members.store.svc.cluster.local:5432 check port 8008 verifyhost postgres-main-2.postgres-main-members.store.svc.cluster.local

    frontend metrics
        bind :8405
        mode http
        timeout client 10s
        option dontlog-normal
        # Liveness probe: the process responds.
        monitor-uri /health
        # Readiness probe: fails during shutdown, when only open sessions continue.
        http-request return status 503 if { path /ready } { stopping }
        http-request return status 200 if { path /ready }
        http-request use-service prometheus-exporter if { path /metrics }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: postgres-main-router
  namespace: store
  labels:
    app.kubernetes.io/component: router
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: haproxy
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
spec:
  replicas: 3
  revisionHistoryLimit: 5
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 1
      maxSurge: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: router
      app.kubernetes.io/instance: postgres-main
      app.kubernetes.io/name: haproxy
      app.kubernetes.io/part-of: store
  template:
    metadata:
      labels:
        app.kubernetes.io/component: router
        app.kubernetes.io/instance: postgres-main
        app.kubernetes.io/managed-by: hagen
        app.kubernetes.io/name: haproxy
        app.kubernetes.io/part-of: store
        hagen.dev/region: east
      annotations:
        # A configuration change restarts the pods.
        hagen.dev/config-digest: '789e5640002a9581'
    spec:
      serviceAccountName: postgres-main-router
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
      # 10 s for the Service to drop this pod + 15 s for open sessions (hard-stop-after) + 5 s margin.
      terminationGracePeriodSeconds: 30
      tolerations:
        - key: node.kubernetes.io/not-ready
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 30
        - key: node.kubernetes.io/unreachable
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 30
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: router
              app.kubernetes.io/instance: postgres-main
              app.kubernetes.io/name: haproxy
              app.kubernetes.io/part-of: store
          matchLabelKeys:
            - pod-template-hash
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: router
              app.kubernetes.io/instance: postgres-main
              app.kubernetes.io/name: haproxy
              app.kubernetes.io/part-of: store
          matchLabelKeys:
            - pod-template-hash
      containers:
        - name: haproxy
          image: registry.example.com/store/haproxy:3.0.5@sha256:4c1289504de6026d6b9253b0f893147574d001954bc119eff1d810e9c7bb24e5
          command:
            - /bin/sh
            - '-c'
            - |
              # Signal HAProxy to reload its certificates when they change. It waits for all its children at shutdown, so the watcher must not be one.
              files=$0 signal=$1
              shift
              "$@" &
              main=$!
              for each in TERM USR1 USR2; do trap "kill -s $each $main" "$each"; done
              known=$(cat "$files"/* | cksum)
              while sleep 20; do
                now=$(cat "$files"/* | cksum)
                if [ "$now" != "$known" ]; then kill -s "$signal" "$main"; known=$now; fi
              done &
              # A signal interrupts wait, not the program.
              while kill -0 "$main" 2>/dev/null; do wait "$main"; status=$?; done
              exit "$status"
            - /etc/hagen/tls
            - USR2
            - haproxy
            - '-W'
            - '-db'
            - '-f'
            - /etc/haproxy/haproxy.cfg
          ports:
            - name: primary
              containerPort: 5432
            - name: replicas
              containerPort: 5001
            - name: metrics
              containerPort: 8405
          # No probe checks for a primary. Without one, the router must keep running and clients must wait.
          startupProbe:
            httpGet:
              path: /health
              port: metrics
            periodSeconds: 2
            timeoutSeconds: 1
            failureThreshold: 30
          readinessProbe:
            httpGet:
              path: /ready
              port: metrics
            periodSeconds: 5
            timeoutSeconds: 2
            failureThreshold: 2
          livenessProbe:
            httpGet:
              path: /health
              port: metrics
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            preStop:
              exec:
                command:
                  - /bin/sh
                  - '-c'
                  - sleep 10; kill -USR1 1; sleep 15
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: config
              mountPath: /etc/haproxy
              readOnly: true
            - name: run
              mountPath: /run
            - name: tls
              mountPath: /etc/hagen/tls
              readOnly: true
      volumes:
        - name: config
          configMap:
            name: postgres-main-router
        - name: run
          emptyDir: {}
        - name: tls
          secret:
            secretName: postgres-main-tls
            defaultMode: 288
            items:
              - key: ca.crt
                path: ca.crt
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: postgres-main-router
  namespace: store
  labels:
    app.kubernetes.io/component: router
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: haproxy
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/component: router
      app.kubernetes.io/instance: postgres-main
      app.kubernetes.io/name: haproxy
      app.kubernetes.io/part-of: store
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: postgres-main-router
  namespace: store
  labels:
    app.kubernetes.io/component: router
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: haproxy
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: router
      app.kubernetes.io/instance: postgres-main
      app.kubernetes.io/name: haproxy
      app.kubernetes.io/part-of: store
  policyTypes:
    - Ingress
    - Egress
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: pool
              app.kubernetes.io/instance: postgres-main
              app.kubernetes.io/name: pgbouncer
              app.kubernetes.io/part-of: store
      ports:
        - protocol: TCP
          port: 5001
        - protocol: TCP
          port: 5432
    - from:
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
          port: 5432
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
          port: 5432
        - protocol: TCP
          port: 8008
