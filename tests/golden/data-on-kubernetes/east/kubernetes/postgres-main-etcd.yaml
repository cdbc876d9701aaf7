# A dedicated etcd for Patroni's leader key. Nothing else uses it, so nothing else can slow it down.
# One member per zone. Without two of three, no leader is elected; with failsafe_mode the primary keeps writing (R-PG-05).
apiVersion: v1
kind: ServiceAccount
metadata:
  name: postgres-main-etcd
  namespace: store
  labels:
    app.kubernetes.io/component: consensus
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: etcd
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
automountServiceAccountToken: false
---
# Members must find each other before any of them is ready.
apiVersion: v1
kind: Service
metadata:
  name: postgres-main-etcd
  namespace: store
  labels:
    app.kubernetes.io/component: consensus
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: etcd
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/component: consensus
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/name: etcd
    app.kubernetes.io/part-of: store
  ports:
    - name: client
      port: 2379
      targetPort: client
    - name: peer
      port: 2380
      targetPort: peer
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: postgres-main-etcd
  namespace: store
  labels:
    app.kubernetes.io/component: consensus
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: etcd
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
    hagen.dev/rendered-digest: '404494ae46dacb83'
    # To protect the data, stop GitOps tools from deleting this when it leaves the repository or its application is deleted.
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  serviceName: postgres-main-etcd
  replicas: 3
  # Start all members at once, because the first cannot become ready without a second.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  # Keep the volumes. A member that has lost its data needs rejoin-etcd.sh.
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/component: consensus
      app.kubernetes.io/instance: postgres-main
      app.kubernetes.io/name: etcd
      app.kubernetes.io/part-of: store
  template:
    metadata:
      labels:
        app.kubernetes.io/component: consensus
        app.kubernetes.io/instance: postgres-main
        app.kubernetes.io/managed-by: hagen
        app.kubernetes.io/name: etcd
        app.kubernetes.io/part-of: store
        hagen.dev/region: east
    spec:
      serviceAccountName: postgres-main-etcd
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
      terminationGracePeriodSeconds: 30
      # `minDomains` waits for a zone whose nodes start late (F-K8-18). `Ignore` keeps the member of a lost zone out of the other
      # zones. If either is missing, one zone could hold the quorum for as long as the volumes exist.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Ignore
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: consensus
              app.kubernetes.io/instance: postgres-main
              app.kubernetes.io/name: etcd
              app.kubernetes.io/part-of: store
          minDomains: 3
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Ignore
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: consensus
              app.kubernetes.io/instance: postgres-main
              app.kubernetes.io/name: etcd
              app.kubernetes.io/part-of: store
      containers:
        - name: etcd
          image: registry.example.com/store/etcd:3.5.21@sha256:3c141cc951fe872b2ec669316e7688dd63cc28b6e22d476cc2f0935d422e8a24
          command:
            - etcd
            - '--name=$(POD_NAME)'
            - '--data-dir=/var/lib/etcd/data'
            - '--listen-client-urls=https://0.0.0.0:2379'
            - '--advertise-client-urls=https://$(POD_NAME).postgres-main-etcd.store.svc.cluster.local:2379'
            - '--listen-peer-urls=https://0.0.0.0:2380'
            - '--initial-advertise-peer-urls=https://$(POD_NAME).postgres-main-etcd.store.svc.cluster.local:2380'
            - '--listen-metrics-urls=http://0.0.0.0:2381'
            - '--initial-cluster=postgres-main-etcd-0=https://postgres-main-etcd-0.postgres-main-etcd.store.svc.cluster.local:2380,postgres-main-etcd-1=https://postgres-main-etcd-1.postgres-main-etcd.store.svc.cluster.local:2380,postgres-main-etcd-2=https://postgres-main-etcd-2.postgres-main-etcd.store.svc.cluster.local:2380'
            - '--initial-cluster-token=store-east-postgres-main-etcd'
            - '--quota-backend-bytes=1073741824'
            - '--auto-compaction-mode=periodic'
            - '--auto-compaction-retention=1h'
            - '--strict-reconfig-check=true'
            - '--cert-file=/etc/hagen/tls/tls.crt'
            - '--key-file=/etc/hagen/tls/tls.key'
            - '--trusted-ca-file=/etc/hagen/tls/ca.crt'
            - '--client-cert-auth=true'
            - '--peer-cert-file=/etc/hagen/tls/tls.crt'
            - '--peer-key-file=/etc/hagen/tls/tls.key'
            - '--peer-trusted-ca-file=/etc/hagen/tls/ca.crt'
            - '--peer-client-cert-auth=true'
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            # A member without data creates a cluster. While rejoin-etcd.sh runs, this ConfigMap makes it join the others instead.
            - name: ETCD_INITIAL_CLUSTER_STATE
              valueFrom:
                configMapKeyRef:
                  name: postgres-main-etcd.joining
                  key: state
                  optional: true
          ports:
            - name: client
              containerPort: 2379
            - name: peer
              containerPort: 2380
            - name: metrics
              containerPort: 2381
          # `serializable` checks only this member, because restarts do not restore a lost quorum.
          startupProbe:
            httpGet:
              path: /health?exclude=NOSPACE&serializable=true
              port: metrics
            periodSeconds: 5
            timeoutSeconds: 4
            failureThreshold: 120
          livenessProbe:
            httpGet:
              path: /health?exclude=NOSPACE&serializable=true
              port: metrics
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Ready means that the member is part of a quorum. The disruption budget relies on this.
          readinessProbe:
            httpGet:
              path: /health
              port: metrics
            periodSeconds: 5
            timeoutSeconds: 4
            failureThreshold: 3
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: data
              mountPath: /var/lib/etcd
            - name: tls
              mountPath: /etc/hagen/tls
              readOnly: true
      volumes:
        - name: tls
          secret:
            secretName: postgres-main-tls
            defaultMode: 288
            items:
              - key: tls.crt
                path: tls.crt
              - key: tls.key
                path: tls.key
              - key: ca.crt
                path: ca.crt
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        labels:
          app.kubernetes.io/component: consensus
          app.kubernetes.io/instance: postgres-main
          app.kubernetes.io/name: etcd
          app.kubernetes.io/part-of: store
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: '8Gi'
        storageClassName: fast
---
# The quorum tolerates one missing member (R-K8-08). A member that is already down can always be evicted (R-K8-09).
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: postgres-main-etcd
  namespace: store
  labels:
    app.kubernetes.io/component: consensus
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: etcd
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/component: consensus
      app.kubernetes.io/instance: postgres-main
      app.kubernetes.io/name: etcd
      app.kubernetes.io/part-of: store
---
# Allow only Patroni and the other members, because write access to etcd decides who is primary.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: postgres-main-etcd
  namespace: store
  labels:
    app.kubernetes.io/component: consensus
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: etcd
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: consensus
      app.kubernetes.io/instance: postgres-main
      app.kubernetes.io/name: etcd
      app.kubernetes.io/part-of: store
  policyTypes:
    - Ingress
    - Egress
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: database
              app.kubernetes.io/instance: postgres-main
              app.kubernetes.io/name: postgres
              app.kubernetes.io/part-of: store
      ports:
        - protocol: TCP
          port: 2379
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: consensus
              app.kubernetes.io/instance: postgres-main
              app.kubernetes.io/name: etcd
              app.kubernetes.io/part-of: store
      ports:
        - protocol: TCP
          port: 2379
        - protocol: TCP
          port: 2380
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: consensus
              app.kubernetes.io/instance: postgres-main
              app.kubernetes.io/name: etcd
              app.kubernetes.io/part-of: store
      ports:
        - protocol: TCP
          port: 2379
        - protocol: TCP
          port: 2380
