apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
objectives: {rto: 30m, rpo: 5m}
strategy: active-passive
regions:
  east: {role: primary, zones: [east-a, east-b, east-c], databaseLoadBalancer: {sourceRanges: [10.0.0.0/8]}}
  west: {role: secondary, zones: [west-a, west-b, west-c], databaseLoadBalancer: {sourceRanges: [10.0.0.0/8]}}
services:
  api:
    image: registry.example.com/api:1.0
    port: 8080
    replicas: {min: 4}
    probes: {readiness: {http: /}}
    needs: {postgres.main: {via: pool, timeout: 5s, poolSize: 50}}
postgres:
  main:
    manager: cloudnative-pg
    storage: {size: 20Gi}
    image: ghcr.io/cloudnative-pg/postgresql:16.16-standard-trixie
    fence: true
    pool: {mode: transaction, replicas: 3, clients: 500}
    tls: {secret: postgres-main-tls}
    crossRegion:
      to: [west]
      endpoints: {east: pg.east.example.com, west: pg.west.example.com}
      poolEndpoints: {east: pool.east.example.com, west: pool.west.example.com}
