apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
regions:
  north: {role: primary, zones: [a, b, c]}
postgres:
  main:
    manager: cloudnative-pg
    version: 17
    image: ghcr.io/cloudnative-pg/postgresql:17.6
    pool: {kind: none}
    storage: {size: 10Gi}
    backup: {full: "0 2 * * *", to: [backup.azure]}
redis:
  jobs:
    topology: standalone
    use: queue
    memory: 512Mi
    backup: {snapshot: "30 * * * *", to: [backup.minio]}
backup:
  azure:
    kind: azure-blob
    account: shop
    container: backups
    endpoint: blob.core.usgovcloudapi.net  # expect: BK107
    encryption: kms
  minio:
    kind: s3
    bucket: shop-backups
    region: eu-west-1
    endpoint: s3.example.com:9000  # expect: BK107
    encryption: kms
