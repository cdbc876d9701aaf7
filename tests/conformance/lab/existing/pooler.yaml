apiVersion: postgresql.cnpg.io/v1
kind: Pooler
metadata: {name: orders-bouncer, namespace: recover}
spec:
  cluster: {name: orders-db}
  instances: 1
  type: rw
  pgbouncer: {poolMode: transaction}
