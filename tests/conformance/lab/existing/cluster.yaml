# The Cluster, its ObjectStore, its schedule and its directory in the archive have four different names.
# The operator generates the login's Secret and the certificate authority.
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: orders-db, namespace: recover}
spec:
  instances: 2
  imageName: ghcr.io/cloudnative-pg/postgresql:15.19-standard-trixie
  storage: {size: 10Gi}
  walStorage: {size: 5Gi}
  bootstrap:
    initdb: {database: order-book, owner: order-clerk}
  postgresql:
    parameters: {shared_buffers: 32MB, max_connections: "120"}
  monitoring: {enablePodMonitor: true}
  managed:
    services:
      additional:
        - selectorType: rw
          serviceTemplate:
            metadata: {name: orders-office}
  plugins:
    - name: barman-cloud.cloudnative-pg.io
      isWALArchiver: true
      parameters: {barmanObjectName: orders-archive, serverName: orders-v2}
