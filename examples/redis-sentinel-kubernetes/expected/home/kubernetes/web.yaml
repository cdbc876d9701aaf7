# web in home: 3 pods.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: web
  namespace: cache
  labels:
    app.kubernetes.io/component: service
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: web
    app.kubernetes.io/part-of: cache
    hagen.dev/region: home
automountServiceAccountToken: false
---
# A change restarts the pods (config-checksum).
apiVersion: v1
kind: ConfigMap
metadata:
  name: web
  namespace: cache
  labels:
    app.kubernetes.io/component: service
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: web
    app.kubernetes.io/part-of: cache
    hagen.dev/region: home
data:
  PAGES_CA_FILE: /etc/hagen/tls/pages/ca.crt
  PAGES_HOST: redis-pages-router
  PAGES_MODE: sentinel
  PAGES_PORT: '6379'
  PAGES_SENTINELS: 'redis-pages-0-0.redis-pages-nodes.cache.svc.cluster.local:26379,redis-pages-1-0.redis-pages-nodes.cache.svc.cluster.local:26379,redis-pages-2-0.redis-pages-nodes.cache.svc.cluster.local:26379'
  PAGES_SENTINEL_MASTER: pages
  PAGES_TIMEOUT_MS: '200'
  PAGES_TLS: 'true'
  PAGES_USER: app
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: cache
  labels:
    app.kubernetes.io/component: service
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: web
    app.kubernetes.io/part-of: cache
    hagen.dev/region: home
spec:
  replicas: 3
  revisionHistoryLimit: 5
  progressDeadlineSeconds: 600
  selector:
    matchLabels:
      app.kubernetes.io/component: service
      app.kubernetes.io/name: web
      app.kubernetes.io/part-of: cache
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 1
      maxSurge: 1
  template:
    metadata:
      labels:
        app.kubernetes.io/component: service
        app.kubernetes.io/managed-by: hagen
        app.kubernetes.io/name: web
        app.kubernetes.io/part-of: cache
        hagen.dev/region: home
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: writable-0
        hagen.dev/config-checksum: '0c837732dd6790370085fdda69cd6482'
    spec:
      serviceAccountName: web
      automountServiceAccountToken: false
      enableServiceLinks: false
      # preStop wait + longest request + 5 s.
      terminationGracePeriodSeconds: 16
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      # Honor taints, so that a lost zone's pods can start elsewhere.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: service
              app.kubernetes.io/name: web
              app.kubernetes.io/part-of: cache
          matchLabelKeys:
            - pod-template-hash
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: service
              app.kubernetes.io/name: web
              app.kubernetes.io/part-of: cache
          matchLabelKeys:
            - pod-template-hash
      # The default of 300 s on a lost node is too long for the RTO.
      tolerations:
        - key: node.kubernetes.io/not-ready
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 0
        - key: node.kubernetes.io/unreachable
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 0
      containers:
        - name: web
          image: registry.example.com/web:1.0.0@sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb6
          imagePullPolicy: IfNotPresent
          ports:
            - name: http
              containerPort: 8080
              protocol: TCP
          envFrom:
            - configMapRef:
                name: web
          env:
            - name: PAGES_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: redis-pages
                  key: app-password
            - name: REDIS_URL
              value: rediss://app:$(PAGES_PASSWORD)@redis-pages-router:6379
          startupProbe:
            tcpSocket:
              port: http
            periodSeconds: 5
            timeoutSeconds: 2
            failureThreshold: 60
          # Slower than readiness; checks only the process.
          livenessProbe:
            tcpSocket:
              port: http
            periodSeconds: 10
            timeoutSeconds: 2
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /ready
              port: http
            periodSeconds: 10
            timeoutSeconds: 2
            failureThreshold: 3
          # Keep serving until load balancers drop the pod.
          lifecycle:
            preStop:
              sleep:
                seconds: 10
          resources:
            requests:
              cpu: '100m'
              memory: '128Mi'
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: writable-0
              mountPath: /tmp
            - name: ca-pages
              mountPath: /etc/hagen/tls/pages
              readOnly: true
      volumes:
        - name: writable-0
          emptyDir: {}
        - name: ca-pages
          secret:
            secretName: redis-pages-tls
            items:
              - key: ca.crt
                path: ca.crt
---
apiVersion: v1
kind: Service
metadata:
  name: web
  namespace: cache
  labels:
    app.kubernetes.io/component: service
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: web
    app.kubernetes.io/part-of: cache
    hagen.dev/region: home
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/component: service
    app.kubernetes.io/name: web
    app.kubernetes.io/part-of: cache
  ports:
    - name: http
      port: 8080
      targetPort: http
      protocol: TCP
      appProtocol: http
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: web
  namespace: cache
  labels:
    app.kubernetes.io/component: service
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: web
    app.kubernetes.io/part-of: cache
    hagen.dev/region: home
spec:
  maxUnavailable: 1
  # A crashing pod must not block a node drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/component: service
      app.kubernetes.io/name: web
      app.kubernetes.io/part-of: cache
---
# DNS is allowed namespace-wide.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: web
  namespace: cache
  labels:
    app.kubernetes.io/component: service
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: web
    app.kubernetes.io/part-of: cache
    hagen.dev/region: home
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: service
      app.kubernetes.io/name: web
      app.kubernetes.io/part-of: cache
  policyTypes: [Ingress, Egress]
  egress:
    # redis.pages
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: cache
              app.kubernetes.io/instance: redis-pages
              app.kubernetes.io/name: redis
              app.kubernetes.io/part-of: cache
      ports:
        - protocol: TCP
          port: 6379
        - protocol: TCP
          port: 26379
    # the router of redis.pages
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: router
              app.kubernetes.io/instance: redis-pages
              app.kubernetes.io/name: haproxy
              app.kubernetes.io/part-of: cache
      ports:
        - protocol: TCP
          port: 6379
