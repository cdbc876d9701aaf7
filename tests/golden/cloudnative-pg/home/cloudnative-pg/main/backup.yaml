# One backup, now. Use `kubectl create -f`, which gives each a name of its own.
apiVersion: postgresql.cnpg.io/v1
kind: Backup
metadata:
  generateName: postgres-main-by-hand-
  namespace: minimal
spec:
  cluster:
    name: postgres-main
  target: prefer-standby
  method: plugin
  pluginConfiguration: {name: barman-cloud.cloudnative-pg.io}
