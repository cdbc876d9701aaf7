apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
regions:
  north: {role: primary, zones: [a, b, c]}
platform: {sharedNamespace: true}
objectives: {rto: 4h, rpo: 1h}
backup:
  store: {kind: s3, bucket: shop-backups}
services:
  web:
    image: example.com/web:1.0
    needs: {postgres.db: {}}
    kubernetes: {keep: [variables, network]}
postgres:
  db:
    manager: cloudnative-pg
    instance: {id: shop}
    members: 3
    storage: {size: 10Gi}
    pool: {kind: none}
    backup: {full: "0 2 * * *", to: [backup.store], path: /cnpg, serverNames: {north: shop}}
    kubernetes:
      keep: [pods, settings, network]
