# Fields that mean nothing to whoever runs a store, and values that its provider refuses.
apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
regions:
  us-east-1: {role: primary, zones: [us-east-1a, us-east-1b, us-east-1c]}
  eu-west-1: {role: secondary, zones: [eu-west-1a, eu-west-1b, eu-west-1c]}
services:
  api:
    image: registry.example.com/a/b:1.0@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
    port: 8080
    env: {DATABASE_URL: none}
    needs:
      postgres.orders: {timeout: 1s, env: DATABASE_URL}  # expect: BP430
      redis.own: {timeout: 1s, env: REDIS_URL}  # expect: BP431
postgres:
  orders:
    manager: rds
    instance:
      id: shop--orders  # expect: BP426
      class: m7g.large  # expect: BP429
    storage: {size: 10Gi}  # expect: BP429
    pointInTime: 36d  # expect: BP427
    failover: {ttl: 30s}  # expect: BP165
  tasks:
    manager: supabase  # expect: BP286
    pointInTime: 30d  # expect: BP427
redis:
  own:
    image: registry.example.com/a/redis:7.2@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
    memory: 1Gi
    topology: sentinel
    router: {enabled: false}
    replicasPerShard: 2
    crossRegion: {to: [eu-west-1]}  # expect: BP425
  bus:
    platform: memorydb  # expect: BP286
    memory: 1Gi
    topology: instance  # expect: BP425
    endpoint: bus.example.com  # expect: BP428
brokers:
  events:
    kind: kafka
    endpoints:
      us-east-1: https://kafka.example.com  # expect: BP432
    mirror: {by: MirrorMaker 2}  # expect: BP433
