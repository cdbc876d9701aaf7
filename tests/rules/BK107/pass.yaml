apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
regions:
  north: {role: primary, zones: [a, b, c]}
postgres:
  main:
    version: 17
    image: registry.example.com/postgres-patroni:17.6
    pool: {kind: none}
    storage: {size: 10Gi}
    backup: {full: "0 2 * * *", to: [backup.azure]}
redis:
  jobs:
    topology: standalone
    use: queue
    memory: 512Mi
    backup: {snapshot: "30 * * * *", to: [backup.amazon, backup.google, backup.azure-identity]}
backup:
  azure:
    kind: azure-blob
    account: shop
    container: backups
    workloadIdentity: 11111111-2222-3333-4444-555555555555
    accessKey: {secret: azure, key: key}
  azure-identity: {kind: azure-blob, account: shop, container: redis, workloadIdentity: 11111111-2222-3333-4444-555555555555}
  amazon: {kind: s3, bucket: shop-backups, region: eu-west-1, accessKey: {secret: amazon, key: id}, secretKey: {secret: amazon, key: key}}
  google: {kind: gcs, bucket: shop-backups, workloadIdentity: backup@shop.iam.gserviceaccount.com}
