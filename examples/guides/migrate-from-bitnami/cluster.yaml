# An application, and the Helm release `orders` with the names and variables of Bitnami's PostgreSQL chart.
# docs/guides/migrate-from-bitnami.md imports this file. Fields that do not matter there are left out.
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop, namespace: sales}
spec:
  replicas: 2
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}}
    spec:
      containers:
        - name: shop
          image: registry.example.com/sales/shop:1.0.0
          ports: [{name: http, containerPort: 8080}]
          env:
            - {name: DB_HOST, value: orders-postgresql}
            - {name: DB_PORT, value: "5432"}
            - {name: DB_NAME, value: orders}
            - {name: DB_USER, value: clerk}
            - {name: DB_PASSWORD, valueFrom: {secretKeyRef: {name: orders-postgresql, key: password}}}
          readinessProbe: {httpGet: {path: /ready, port: http}}
          resources: {requests: {cpu: 100m, memory: 64Mi}, limits: {memory: 64Mi}}
---
apiVersion: v1
kind: Service
metadata: {name: shop, namespace: sales}
spec:
  selector: {app: shop}
  ports: [{name: http, port: 8080, targetPort: http}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: orders-postgresql
  namespace: sales
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: orders, meta.helm.sh/release-namespace: sales}
spec:
  replicas: 1
  serviceName: orders-postgresql-hl
  selector:
    matchLabels: {app.kubernetes.io/name: postgresql, app.kubernetes.io/instance: orders}
  template:
    metadata:
      labels: {app.kubernetes.io/name: postgresql, app.kubernetes.io/instance: orders}
    spec:
      containers:
        - name: postgresql
          image: docker.io/bitnami/postgresql:15.4.0-debian-11-r45
          ports: [{name: tcp-postgresql, containerPort: 5432}]
          env:
            - {name: PGDATA, value: /bitnami/postgresql/data}
            - {name: POSTGRES_DATABASE, value: orders}
            - {name: POSTGRES_USER, value: clerk}
            - name: POSTGRES_PASSWORD
              valueFrom: {secretKeyRef: {name: orders-postgresql, key: password}}
            - name: POSTGRES_POSTGRES_PASSWORD
              valueFrom: {secretKeyRef: {name: orders-postgresql, key: postgres-password}}
          readinessProbe: {exec: {command: [pg_isready]}}
          resources: {requests: {cpu: 250m, memory: 256Mi}, limits: {memory: 256Mi}}
          volumeMounts: [{name: data, mountPath: /bitnami/postgresql}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 8Gi}}}
---
apiVersion: v1
kind: Service
metadata: {name: orders-postgresql, namespace: sales}
spec:
  selector: {app.kubernetes.io/name: postgresql, app.kubernetes.io/instance: orders}
  ports: [{name: tcp-postgresql, port: 5432, targetPort: tcp-postgresql}]
---
apiVersion: v1
kind: Node
metadata:
  name: node-a
  labels: {topology.kubernetes.io/region: eu-west-1, topology.kubernetes.io/zone: eu-west-1a}
status: {allocatable: {cpu: "4", memory: 16Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Node
metadata:
  name: node-b
  labels: {topology.kubernetes.io/region: eu-west-1, topology.kubernetes.io/zone: eu-west-1b}
status: {allocatable: {cpu: "4", memory: 16Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Node
metadata:
  name: node-c
  labels: {topology.kubernetes.io/region: eu-west-1, topology.kubernetes.io/zone: eu-west-1c}
status: {allocatable: {cpu: "4", memory: 16Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}
