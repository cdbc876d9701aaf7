apiVersion: hagen.dev/v1
kind: Overlay
services:
  api:
    env:
      DB_CONNECTION: pgsql
      DB_HOST: postgres-main-pool.base.svc.cluster.local
      DB_NAME: base-postgresql
      MONGO_URL: mongodb://documents/base
