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
    backup: {full: "0 2 * * *", to: [backup.private]}
  users:
    manager: cloudnative-pg
    version: 17
    image: ghcr.io/cloudnative-pg/postgresql:17.6
    pool: {kind: none}
    storage: {size: 10Gi}
    backup: {full: "0 2 * * *", to: [backup.minio]}
    kubernetes:
      objectStore:
        spec:
          instanceSidecarConfiguration:
            env: [{name: AWS_ENDPOINT_URL_STS, value: "https://s3.example.com:9000"}]
redis:
  jobs:
    topology: standalone
    use: queue
    memory: 512Mi
    backup: {snapshot: "30 * * * *", to: [backup.azure, backup.google]}
  sessions:
    platform: hosts
    topology: sentinel
    use: sessions
    memory: 512Mi
    replicasPerShard: 2
    tls: {enabled: false}
    hosts:
      redis-1: {address: 10.0.1.21, zone: a}
      redis-2: {address: 10.0.2.21, zone: b}
      redis-3: {address: 10.0.3.21, zone: c}
    backup: {snapshot: "30 * * * *", to: [backup.minio]}
backup:
  azure: {kind: azure-blob, account: shop, container: backups, endpoint: blob.core.usgovcloudapi.net, encryption: kms}
  google: {kind: gcs, bucket: shop-backups, endpoint: storage.example.com, encryption: kms}
  minio: {kind: s3, bucket: shop-backups, region: eu-west-1, endpoint: "s3.example.com:9000", encryption: kms}
  private: {kind: s3, bucket: shop-private, region: us-east-1, endpoint: s3-fips.us-east-1.amazonaws.com, encryption: kms}
