# A CloudNativePG Cluster without a backup.
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: shop-db, namespace: shop}
spec:
  instances: 2
  imageName: ghcr.io/cloudnative-pg/postgresql:15.19-standard-trixie
  storage: {size: 10Gi}
  bootstrap:
    initdb: {database: shop, owner: shop}
  postgresql:
    parameters: {max_connections: "120"}
