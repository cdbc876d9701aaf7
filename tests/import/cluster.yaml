# A Cluster with a plugin archive, its schedule and a client.
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: db, namespace: shop}
spec:
  instances: 2
  imageName: ghcr.io/cloudnative-pg/postgresql:17.5
  storage: {size: 5Gi}
  walStorage: {size: 2Gi}
  resources: {requests: {cpu: 0.5}}
  certificates: {clientCASecret: db-client-cert, replicationTLSSecret: db-client-cert}
  postgresql: {parameters: {TimeZone: UTC, max_connections: "200"}}
  plugins: [{name: barman-cloud.cloudnative-pg.io, isWALArchiver: true, parameters: {barmanObjectName: bucket}}]
---
apiVersion: barmancloud.cnpg.io/v1
kind: ObjectStore
metadata: {name: bucket, namespace: shop}
spec:
  retentionPolicy: 3m
  configuration:
    destinationPath: s3://backups/shop
    endpointURL: http://nas.example.com:9000
    s3Credentials: {accessKeyId: {name: s3, key: id}, secretAccessKey: {name: s3, key: key}}
---
apiVersion: postgresql.cnpg.io/v1
kind: ScheduledBackup
metadata: {name: nightly, namespace: shop}
spec:
  cluster: {name: db}
  schedule: 0 0 3 * * *
  method: plugin
  pluginConfiguration: {name: barman-cloud.cloudnative-pg.io}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: web, image: "example.com/web:2", env: [{name: DB_HOST, value: db-rw}]}]
