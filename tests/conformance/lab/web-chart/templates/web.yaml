apiVersion: v1
kind: ServiceAccount
metadata: {name: web}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: web}
data: {THEME: dark}
---
apiVersion: v1
kind: Service
metadata:
  name: web
  labels: { {{ include "labels" . }} }
spec:
  selector: { {{ include "selector" . }} }
  ports: [{name: web, port: 80, targetPort: proxy}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: { {{ include "labels" . }} }
spec:
  replicas: 2
  selector:
    matchLabels: { {{ include "selector" . }} }
  template:
    metadata:
      labels: { {{ include "labels" . }} }
    spec:
      serviceAccountName: web
      nodeSelector: {pool: apps}
      tolerations: [{key: pool, value: apps, effect: NoSchedule}]
      volumes: [{name: assets, emptyDir: {}}]
      initContainers:
        - name: assets
          image: registry.example.com/store:2.4.1
          securityContext: {runAsUser: 0}
          volumeMounts: [{name: assets, mountPath: /assets}]
      containers:
        - name: store
          image: registry.example.com/store:2.4.1
          ports: [{name: http, containerPort: 3000}]
          env: [{name: WORKERS, value: "4"}]
          envFrom: [{configMapRef: {name: web}}]
          readinessProbe: {httpGet: {path: "/health?ready=1", port: http}}
          resources: {requests: {cpu: 250m, memory: 1.1Gi}}
        - name: proxy
          image: nginx:1.28
          ports: [{name: proxy, containerPort: 80}]
          volumeMounts: [{name: assets, mountPath: /srv}]
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: report}
spec:
  schedule: "@yearly"
  timeZone: Europe/Dublin
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: OnFailure
          containers: [{name: report, image: "registry.example.com/store:2.4.1", args: [report]}]
