# 3 session pools serve 75 clients, and up to 20 pods need them.
apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: pooled}
regions: {home: {role: primary, zones: [a, b, c]}}
services:
  api:
    image: registry.example.com/api:1
    port: 8080
    replicas: {min: 3, max: 20}
    autoscale: {cpu: 60%}
    needs:
      postgres.main: {}  # expect: PG201
postgres:
  main:
    manager: cloudnative-pg
    image: ghcr.io/cloudnative-pg/postgresql:17.12-standard-trixie
    pool: {mode: session}
    storage: {size: 20Gi}
