fullnameOverride: orders-db
cluster:
  instances: 2
  imageName: ghcr.io/cloudnative-pg/postgresql:15.19-system-trixie
  storage: {size: 8Gi}
  initdb: {database: order-book, owner: order-clerk}
backups:
  endpointURL: https://store.recover.example.com
  s3: {bucket: lab-backups, path: /databases}
  secret: {name: bucket-keys}
  retentionPolicy: 30d
  wal: {compression: gzip, encryption: AES256, maxParallel: 1}
  data: {compression: gzip, encryption: AES256, jobs: 2}
  scheduledBackups:
    - {name: daily-backup, schedule: "0 0 0 * * *"}
