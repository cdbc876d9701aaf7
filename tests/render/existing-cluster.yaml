apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
regions:
  home: {role: primary, zones: [a, b, c]}
platform: {sharedNamespace: true}
monitoring:
  runbooks: https://runbooks.example.com
  alertmanager: {existing: true}
backup:
  archive: {kind: s3, bucket: shop-backups}
services:
  shop:
    image: example.com/shop:1
    port: 8080
    needs: {postgres.main: {via: direct}}
    env: {DATABASE_URL: {from: postgres.main, text: "postgresql://{user}:{password}@{host}/{database}"}}
postgres:
  main:
    manager: cloudnative-pg
    instance: {id: shop-db}
    version: 17
    members: 2
    storage: {size: 5Gi}
    database: shop-data
    pool: {kind: none}
    backup: {full: "0 2 * * *", verify: "0 5 * * 0", to: [backup.archive], path: /cnpg, serverNames: {home: shop.v2}}
    kubernetes:
      keep: [pods, settings, network]
      objectStore: {name: shop-store, spec: {configuration: {endpointURL: "http://minio.storage.svc:9000"}}}
      scheduledBackup: {name: shop-hourly, spec: {schedule: "0 15 * * *"}}
      spec:
        imageCatalogRef: {apiGroup: postgresql.cnpg.io, kind: ClusterImageCatalog, name: postgresql, major: 17}
        priorityClassName: databases
        inheritedMetadata: {labels: {app: shop-db}}
        walStorage: {size: 1Gi, pvcTemplate: {storageClassName: fast, selector: {matchLabels: {use: wal}}}}
        tablespaces: [{name: old_rows, storage: {size: 1Gi}}]
        managed: {services: {disabledDefaultServices: [ro]}}
        bootstrap: {recovery: {source: old}}
        externalClusters:
          - {name: old, plugin: {name: barman-cloud.cloudnative-pg.io, parameters: {barmanObjectName: old-store}}}
