apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: shop}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      containers:
        - name: db
          image: postgres:18.1
          volumeMounts: [{name: data, mountPath: /var/lib/postgresql}, {name: shm, mountPath: /dev/shm}]
      volumes: [{name: shm, emptyDir: {medium: Memory}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 9Gi}}}
---
# A cache, an exporter, a client, a directory that a variable names.
apiVersion: apps/v1
kind: Deployment
metadata: {name: cache, namespace: shop}
spec:
  selector: {matchLabels: {app: cache}}
  template:
    metadata: {labels: {app: cache}}
    spec:
      containers:
        - name: cache
          image: redis:8.0
          volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: data, emptyDir: {}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: exporter, namespace: shop}
spec:
  selector: {matchLabels: {app: exporter}}
  template:
    metadata: {labels: {app: exporter}}
    spec:
      containers:
        - name: exporter
          image: prometheuscommunity/postgres-exporter:v0.17.1
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: client, namespace: shop}
spec:
  selector: {matchLabels: {app: client}}
  template:
    metadata: {labels: {app: client}}
    spec:
      containers:
        - name: client
          image: postgres:17.6
          command: [sh, -c, "while psql -c 'select 1'; do sleep 9; done"]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: moved, namespace: shop}
spec:
  selector: {matchLabels: {app: moved}}
  template:
    metadata: {labels: {app: moved}}
    spec:
      containers:
        - name: moved
          image: postgres:17.6
          env: [{name: PGDATA, value: /srv/data}]
          volumeMounts: [{name: data, mountPath: /srv}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: moved}}]
