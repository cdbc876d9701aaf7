# A system that lacks nothing that an object can say.
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: db}
spec:
  instances: 3
  affinity: {topologyKey: topology.kubernetes.io/zone, podAntiAffinityType: required}
  postgresql:
    parameters: {archive_timeout: 4min}
    synchronous: {method: any, number: 1}
  storage: {size: 10Gi, storageClass: gp3}
  backup:
    retentionPolicy: 30d
    barmanObjectStore: {destinationPath: "s3://shop-backups/db", s3Credentials: {inheritFromIAMRole: true}}
---
apiVersion: postgresql.cnpg.io/v1
kind: ScheduledBackup
metadata: {name: nightly}
spec: {schedule: "0 0 2,14 * * *", cluster: {name: db}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 3
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: web}}
      containers:
        - name: main
          image: example.com/web:1
          readinessProbe: {httpGet: {path: /ready, port: 8080}}
          livenessProbe: {httpGet: {path: /live, port: 8080}}
          env: [{name: DB_HOST, value: db-rw}]
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 8080}]}
