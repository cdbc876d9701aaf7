# Without a pool, the server is the limit.
apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: direct}
regions: {home: {role: primary, zones: [a, b, c]}}
services:
  api:
    image: registry.example.com/api:1
    port: 8080
    needs:
      postgres.main: {}  # expect: PG201
postgres:
  main:
    manager: cloudnative-pg
    image: ghcr.io/cloudnative-pg/postgresql:17.12-standard-trixie
    pool: {kind: none}
    storage: {size: 20Gi}
