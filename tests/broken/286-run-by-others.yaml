# Stores that others run: nothing is rendered for them, and of some nobody says where they are.
apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: others}
regions: {home: {role: primary, zones: [za, zb, zc]}}
services:
  api:
    image: registry.example.com/a/b:1.0@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
    port: 8080
    needs: {postgres.main: {timeout: 1s}, redis.bus: {timeout: 1s}, postgres.known: {timeout: 1s}}
    env: {KNOWN_HOST: known.example.com, BUS_HOST: bus.example.com}
postgres:
  main:
    manager: cloudnative-pg  # expect: BP761
    replication: synchronous-strict  # expect: BP165
    members: 5  # expect: BP165
    backup: {full: "0 0 * * *", to: [backup.store]}  # expect: BP165
  known:
    manager: rds  # expect: BP286
redis:
  bus:
    platform: memorystore  # expect: BP286
    memory: 1Gi
    use: pubsub
backup: {store: {kind: s3, bucket: shop-backups, region: us-east-1}}
