# The system of the guide "Change a running system": one service, PostgreSQL under Patroni, and a Redis Cluster.
apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
objectives: {availability: 99.9%, rto: 30m, rpo: 5m}

regions:
  home:
    role: primary
    kubeContext: home
    zones: [zone-a, zone-b, zone-c]

services:
  api:
    image: registry.example.com/api:1.0
    port: 8080
    resources: {requests: {cpu: 10m, memory: 128Mi}}
    probes:
      readiness: {http: /}
    needs:
      postgres.main: {via: pool, timeout: 5s}
      redis.sessions: {timeout: 1s}

postgres:
  main:
    manager: patroni
    version: 17
    image: registry.example.com/postgres-patroni:17-1
    members: 3
    replication: synchronous
    consensus: {kind: kubernetes}
    # No client keeps `SET`, an advisory lock or `LISTEN` beyond a transaction. Otherwise the mode must be `session`.
    pool: {image: "registry.example.com/pgbouncer:1.24", mode: transaction}
    resources: {cpu: 50m, memory: 512Mi}
    storage: {size: 20Gi}
    parameters:
      shared_buffers: 64MB
      work_mem: 4MB
    backup: {full: "0 2 * * *", to: [backup.store]}

redis:
  sessions:
    topology: cluster
    image: registry.example.com/redis:8.0
    use: sessions
    shards: 3
    memory: 256Mi
    resources: {cpu: 20m}
    storage: {size: 2Gi}
    backup:
      snapshot: "0 3 * * *"
      to: [backup.store]
      image: registry.example.com/redis-backup:8.0
    objectives: {scenarios: {data-corruption: {rpo: 25h}}}

backup:
  store:
    kind: s3
    bucket: shop-backups
    region: us-east-1
    endpoint: s3.example.com
    encryption: none
    accessKey: {secret: backups, key: id}
    secretKey: {secret: backups, key: secret}
