apiVersion: barmancloud.cnpg.io/v1
kind: ObjectStore
metadata: {name: orders-archive, namespace: recover}
spec:
  retentionPolicy: 14d
  configuration:
    destinationPath: s3://lab-backups/databases/
    endpointURL: https://store.recover.example.com
    s3Credentials:
      accessKeyId: {name: bucket-keys, key: ACCESS_KEY_ID}
      secretAccessKey: {name: bucket-keys, key: ACCESS_SECRET_KEY}
    wal: {compression: gzip}
    data: {compression: gzip}
---
apiVersion: postgresql.cnpg.io/v1
kind: ScheduledBackup
metadata: {name: orders-nightly, namespace: recover}
spec:
  cluster: {name: orders-db}
  schedule: "0 30 1 * * *"
  immediate: true
  backupOwnerReference: self
  method: plugin
  pluginConfiguration: {name: barman-cloud.cloudnative-pg.io}
