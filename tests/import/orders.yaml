# A PostgreSQL of Bitnami's chart, and a client that reads its password from a file.
{apiVersion: v1, kind: Service, metadata: {name: orders}, spec: {selector: {app: orders}, ports: [{port: 5432}]}}
---
apiVersion: v1
kind: Service
metadata: {name: orders-hl}
spec: {clusterIP: None, selector: {app: orders}, ports: [{port: 5432}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: orders}
spec:
  replicas: 1
  serviceName: orders-hl
  selector: {matchLabels: {app: orders}}
  template:
    metadata: {labels: {app: orders}}
    spec:
      containers:
        - name: postgresql
          image: bitnami/postgresql:15.3.0
          volumeMounts: [{name: data, mountPath: /bitnami/postgresql}]
          env:
            - {name: POSTGRES_USER, value: shop}
            - {name: POSTGRES_DB, value: shop}
            - {name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: orders, key: password}}}
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 8Gi}}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      volumes: [{name: login, secret: {secretName: orders}}]
      containers:
        - name: web
          image: example.com/web:1
          volumeMounts: [{name: login, mountPath: /run/login}]
          env:
            - {name: DB_HOST, value: orders}
            - {name: DB_PASSWORD_FILE, value: /run/login/password}
