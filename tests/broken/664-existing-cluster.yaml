apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: broken}
regions: {home: {role: primary, zones: [a, b, c]}}
backup:
  store: {kind: s3, bucket: backups, workloadIdentity: "arn:aws:iam::123456789012:role/backups"}
services:
  shop: {image: "example.com/shop:1.0", port: 8080}  # expect: BP411
postgres:
  kept:
    manager: cloudnative-pg
    instance: {id: shop}
    version: 17
    storage: {size: 20Gi}
    database: shop
    replication: asynchronous
    resources: {cpu: 1, memory: 1Gi}
    tls: {secret: shop-tls}
    backup: {full: "0 2 * * *", to: [backup.store], path: /cnpg, serverNames: {home: shop}}
    kubernetes:
      keep: [pods, settings]
      metadata:
        finalizers: [a]  # expect: BP664
        labels: {app.kubernetes.io/instance: other}  # expect: BP664
        annotations: {kustomize.toolkit.fluxcd.io/prune: enabled}  # expect: BP664
      spec:
        instances: 2  # expect: BP664
        walStorge: {size: 1Gi}  # expect: BP640
        walStorage: {size: 1Gi, pvcTemplate: {volumeName: one}}  # expect: BP664
        logLevel: null  # expect: BP640
        storage: {size: 20Gi}  # expect: BP664
        imageCatalogRef: {apiGroup: postgresql.cnpg.io, kind: ImageCatalog, name: all, major: 16}  # expect: BP664
        maxSyncReplicas: 1  # expect: BP664
        resources: {limits: {memory: 2Gi}}  # expect: BP664
        certificates: {serverTLSSecret: other}  # expect: BP664
        serviceAccountName: own  # expect: BP664
        plugins: [{name: other.example.com, isWALArchiver: true}]  # expect: BP664
        postgresql: {parameters: {work_mem: 8MB}}  # expect: BP664
        env: [{name: API_PASSWORD, value: hunter2hunter2}]  # expect: BP014 BP027
        bootstrap:
          initdb: {database: other}  # expect: BP664
          recovery: {source: old}  # expect: BP664
      objectStore:
        spec:
          retentionPolicy: 1y  # expect: BP640
          configuration: {destinationPath: "s3://other"}  # expect: BP664
      scheduledBackup:
        spec:
          method: volumeSnapshot  # expect: BP664
          schedule: nightly  # expect: BP664
  plain:  # expect: BP411
    manager: cloudnative-pg
    storage: {size: 20Gi}
    backup: {full: "0 2 * * *", to: [backup.store], path: /cnpg/, serverNames: {home: shop}}  # expect: BP671
    kubernetes:
      objectStore: {name: shop}
      spec:
        stopDelay: 30  # expect: BP664
        minSyncReplicas: 1  # expect: BP664
        postgresql: {pg_hba: ["host all a all md5\nhost all b all md5"]}  # expect: BP664
        inheritedMetadata: {labels: {team: a b}}  # expect: BP664
        affinity:
          tolerations:
            - {operator: Exists}  # expect: BP664
            - {key: data, effect: Never}  # expect: BP664
