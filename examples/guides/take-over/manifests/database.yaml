# A CloudNativePG Cluster that archives to S3 through the Barman Cloud plugin.
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: shop-db, namespace: shop}
spec:
  instances: 2
  imageName: ghcr.io/cloudnative-pg/postgresql:15.19-standard-trixie
  storage: {size: 10Gi}
  bootstrap:
    initdb: {database: shop, owner: shop}
  postgresql:
    parameters: {max_connections: "120"}
  plugins:
    - name: barman-cloud.cloudnative-pg.io
      isWALArchiver: true
      parameters: {barmanObjectName: shop-archive}
---
apiVersion: barmancloud.cnpg.io/v1
kind: ObjectStore
metadata: {name: shop-archive, namespace: shop}
spec:
  retentionPolicy: 14d
  configuration:
    destinationPath: s3://shop-backups/databases/
    endpointURL: https://s3.example.com
    s3Credentials:
      accessKeyId: {name: bucket-keys, key: ACCESS_KEY_ID}
      secretAccessKey: {name: bucket-keys, key: ACCESS_SECRET_KEY}
    wal: {compression: gzip}
---
apiVersion: postgresql.cnpg.io/v1
kind: ScheduledBackup
metadata: {name: shop-nightly, namespace: shop}
spec:
  cluster: {name: shop-db}
  schedule: "0 30 1 * * *"
  immediate: true
  method: plugin
  pluginConfiguration: {name: barman-cloud.cloudnative-pg.io}
