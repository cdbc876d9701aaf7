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
backup:
  azure:
    kind: azure-blob
    account: shop
    container: backups
    endpoint: shop.blob.core.windows.net  # expect: BK107
    encryption: kms
