apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: db, namespace: shop}
spec:
  instances: 3
  storage: {size: 20Gi}
  backup:
    retentionPolicy: 30d
    barmanObjectStore: {destinationPath: "s3://backups/db"}
---
apiVersion: postgresql.cnpg.io/v1
kind: ScheduledBackup
metadata: {name: nightly, namespace: shop}
spec:
  schedule: "0 0 2 * * *"
  cluster: {name: db}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: wiki, namespace: docs}
spec:
  selector: {matchLabels: {app: wiki}}
  template:
    metadata: {labels: {app: wiki}}
    spec:
      containers:
        - name: wiki
          image: example/wiki:1.0.0
          volumeMounts: [{name: pages, mountPath: /pages}]
      volumes: [{name: pages, persistentVolumeClaim: {claimName: pages}}]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: pages, namespace: docs}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: velero.io/v1
kind: Schedule
metadata: {name: daily, namespace: velero}
spec:
  schedule: "0 3 * * *"
  template: {includedNamespaces: [docs], defaultVolumesToFsBackup: true}
