# A Cluster as `import --managed` writes it. No object has hagen's default name, and only the block names the login.
apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
platform: {sharedNamespace: true}

regions:
  home: {role: primary, zones: [a, b, c]}

services:
  web:
    image: registry.example.com/web:1.0.0
    port: 8080
    needs: {postgres.main: {via: direct}}
    kubernetes: {keep: [variables]}

postgres:
  main:
    manager: cloudnative-pg
    instance: {id: shop-db}
    members: 2
    version: 17
    storage: {size: 20Gi}
    pool: {kind: none}
    backup: {full: "0 2 * * *", to: [backup.store], path: /, serverNames: {home: shop-v2}}
    kubernetes:
      keep: [pods, settings, network]
      metadata: {annotations: {cnpg.io/skipEmptyWalArchiveCheck: enabled}}
      spec:
        imageCatalogRef: {apiGroup: postgresql.cnpg.io, kind: ClusterImageCatalog, name: standard, major: 17}
        primaryUpdateStrategy: supervised
        walStorage: {size: 5Gi, pvcTemplate: {selector: {matchLabels: {disk: wal}}}}
        bootstrap:
          recovery: {source: old, database: shop-data, owner: shop-user, secret: {name: shop-login}}
        externalClusters:
          - name: old
            plugin: {name: barman-cloud.cloudnative-pg.io, parameters: {barmanObjectName: old, serverName: shop-v1}}
      objectStore: {name: shop-store}
      scheduledBackup: {name: shop-daily}

backup:
  store:
    kind: s3
    bucket: shop-backups
    region: eu-central-1
    accessKey: {secret: backup-store, key: access-key}
    secretKey: {secret: backup-store, key: secret-key}
