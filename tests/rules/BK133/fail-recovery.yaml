apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: ledger}
spec:
  instances: 3
  storage: {size: 10Gi}
  backup: {barmanObjectStore: {destinationPath: "s3://backups/pg"}}
  bootstrap: {recovery: {source: ledger}}  # expect: BK133
  externalClusters: [{name: ledger, barmanObjectStore: {destinationPath: "s3://backups/pg/"}}]
