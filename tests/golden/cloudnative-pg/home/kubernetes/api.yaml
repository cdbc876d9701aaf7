# api in home: 3 pods.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: api
  namespace: minimal
  labels:
    app.kubernetes.io/component: service
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: api
    app.kubernetes.io/part-of: minimal
    hagen.dev/region: home
automountServiceAccountToken: false
---
# A change restarts the pods (config-checksum).
apiVersion: v1
kind: ConfigMap
metadata:
  name: api
  namespace: minimal
  labels:
    app.kubernetes.io/component: service
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: api
    app.kubernetes.io/part-of: minimal
    hagen.dev/region: home
data:
  MAIN_DATABASE: minimal
  MAIN_HOST: postgres-main-pool
  MAIN_POOL_SIZE: '4'
  MAIN_PORT: '5432'
  MAIN_TIMEOUT_MS: '5000'
  MAIN_USER: minimal
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: api
  namespace: minimal
  labels:
    app.kubernetes.io/component: service
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: api
    app.kubernetes.io/part-of: minimal
    hagen.dev/region: home
spec:
  replicas: 3
  revisionHistoryLimit: 5
  progressDeadlineSeconds: 600
  selector:
    matchLabels:
      app.kubernetes.io/component: service
      app.kubernetes.io/name: api
      app.kubernetes.io/part-of: minimal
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
        app.kubernetes.io/name: api
        app.kubernetes.io/part-of: minimal
        hagen.dev/region: home
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: writable-0
        hagen.dev/config-checksum: b0f2f569e12ee7b46dd204c0268db193
    spec:
      serviceAccountName: api
      automountServiceAccountToken: false
      enableServiceLinks: false
      # preStop wait + longest request + 5 s.
      terminationGracePeriodSeconds: 20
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
              app.kubernetes.io/name: api
              app.kubernetes.io/part-of: minimal
          matchLabelKeys:
            - pod-template-hash
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: service
              app.kubernetes.io/name: api
              app.kubernetes.io/part-of: minimal
          matchLabelKeys:
            - pod-template-hash
      # The default of 300 s on a lost node is too long for the RTO.
      tolerations:
        - key: node.kubernetes.io/not-ready
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 60
        - key: node.kubernetes.io/unreachable
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 60
      containers:
        - name: api
          image: registry.example.com/minimal/api:1.0.0@sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb6
          imagePullPolicy: IfNotPresent
          ports:
            - name: http
              containerPort: 8080
              protocol: TCP
          envFrom:
            - configMapRef:
                name: api
          env:
            - name: MAIN_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: postgres-main-app
                  key: password
          startupProbe:
            httpGet:
              path: /health/live
              port: http
            periodSeconds: 5
            timeoutSeconds: 2
            failureThreshold: 60
          # Slower than readiness; checks only the process.
          livenessProbe:
            httpGet:
              path: /health/live
              port: http
            periodSeconds: 10
            timeoutSeconds: 2
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /health/ready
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
      volumes:
        - name: writable-0
          emptyDir: {}
---
apiVersion: v1
kind: Service
metadata:
  name: api
  namespace: minimal
  labels:
    app.kubernetes.io/component: service
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: api
    app.kubernetes.io/part-of: minimal
    hagen.dev/region: home
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/component: service
    app.kubernetes.io/name: api
    app.kubernetes.io/part-of: minimal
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
  name: api
  namespace: minimal
  labels:
    app.kubernetes.io/component: service
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: api
    app.kubernetes.io/part-of: minimal
    hagen.dev/region: home
spec:
  maxUnavailable: 1
  # A crashing pod must not block a node drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/component: service
      app.kubernetes.io/name: api
      app.kubernetes.io/part-of: minimal
---
# DNS is allowed namespace-wide.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: api
  namespace: minimal
  labels:
    app.kubernetes.io/component: service
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: api
    app.kubernetes.io/part-of: minimal
    hagen.dev/region: home
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: service
      app.kubernetes.io/name: api
      app.kubernetes.io/part-of: minimal
  policyTypes: [Ingress, Egress]
  egress:
    # postgres.main
    - to:
        - podSelector:
            matchLabels:
              cnpg.io/poolerName: postgres-main-pool
      ports:
        - protocol: TCP
          port: 5432
