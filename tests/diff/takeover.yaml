apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: shop-db, namespace: shop}
spec:
  instances: 3
  imageName: example.com/postgis:16.4
  storage: {size: 10240Mi}
  walStorage: {size: 5Gi}
  affinity: {enablePodAntiAffinity: true, podAntiAffinityType: preferred}
  postgresql: {parameters: {wal_level: logical}}
  plugins: [{name: barman-cloud.cloudnative-pg.io, parameters: {barmanObjectName: shared}}]
---
apiVersion: barmancloud.cnpg.io/v1
kind: ObjectStore
metadata: {name: shared, namespace: shop}
spec:
  retentionPolicy: 4w
  configuration: {destinationPath: "s3://backups/cnpg/", s3Credentials: {inheritFromIAMRole: true}}
---
apiVersion: postgresql.cnpg.io/v1
kind: ScheduledBackup
metadata: {name: shop-db, namespace: shop}
spec:
  cluster: {name: shop-db}
  schedule: "@daily"
  method: plugin
  pluginConfiguration: {name: barman-cloud.cloudnative-pg.io}
