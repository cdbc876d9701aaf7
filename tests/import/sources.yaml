# Four PostgreSQL servers outside CloudNativePG, each with its clients.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: chart}
spec:
  serviceName: chart-hl
  selector: {matchLabels: {app: chart}}
  template:
    metadata: {labels: {app: chart}}
    spec:
      containers:
        - name: postgresql
          image: bitnami/postgresql:15.3.0
          env:
            - {name: POSTGRES_USER, value: shop}
            - {name: POSTGRES_DATABASE, value: shop}
            - {name: POSTGRES_PASSWORD_FILE, value: /secrets/password}
            - {name: POSTGRES_POSTGRES_PASSWORD_FILE, value: /secrets/postgres-password}
          volumeMounts: [{name: data, mountPath: /bitnami/postgresql}, {name: logins, mountPath: /secrets/}]
      volumes: [{name: logins, secret: {secretName: chart}}]
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 8Gi}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: chart}, spec: {selector: {app: chart}, ports: [{port: 5432}]}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: web}
data: {DB_HOST: chart, DB_NAME: shop, DB_USER: shop, SMTP_USER: shop, PORT: "8080"}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      initContainers:
        - name: schema
          image: example.com/schema:1
          env: [{name: SCHEMA_URL, value: "jdbc:postgresql://chart/shop?user=shop&password=hunter2&tcpKeepAlive=true"}]
      containers:
        - name: web
          image: example.com/web:1
          envFrom: [{configMapRef: {name: web}}]
          env:
            - {name: DB_PASSWORD, valueFrom: {secretKeyRef: {name: chart, key: password}}}
            - {name: REPORTS_DSN, value: "host=chart dbname=reports user=$(DB_USER) password=$(DB_PASSWORD)"}
---
apiVersion: acid.zalan.do/v1
kind: postgresql
metadata: {name: spilo}
spec:
  numberOfInstances: 2
  postgresql: {version: "15"}
  volume: {size: 5Gi}
  users: {mail_owner: []}
  databases: {mail: mail_owner}
---
apiVersion: postgres-operator.crunchydata.com/v1beta1
kind: PostgresCluster
metadata: {name: maps}
spec:
  postgresVersion: 16
  postGISVersion: "3.4"
  instances: [{dataVolumeClaimSpec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: worker}
spec:
  serviceName: worker
  selector: {matchLabels: {app: worker}}
  template:
    metadata: {labels: {app: worker}}
    spec:
      containers:
        - name: worker
          image: example.com/worker:1
          env:
            - {name: PGHOST, value: spilo}
            - name: PGUSER
              valueFrom: {secretKeyRef: {name: mail-owner.spilo.credentials.postgresql.acid.zalan.do, key: username}}
            - name: PGPASSWORD
              valueFrom: {secretKeyRef: {name: mail-owner.spilo.credentials.postgresql.acid.zalan.do, key: password}}
            - {name: MAPS_URL, valueFrom: {secretKeyRef: {name: maps-pguser-maps, key: uri}}}
            - {name: BILLING_URL, value: "postgres://postgres:hunter2@billing.example.com:6543/postgres?sslmode=require"}
