# A copy of the database at an earlier time, beside the running cluster. README.md has the commands.
# The operator refuses this file until you replace the placeholder in targetTime. The copy never writes to the archive.
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata:
  name: restored-main
  namespace: minimal
spec:
  instances: 1
  # No budget, so that the copy never blocks the drain of a node.
  enablePDB: false
  imageName: ghcr.io/cloudnative-pg/postgresql:17.12-standard-trixie
  storage:
    size: '20Gi'
  resources: {requests: {cpu: '500m', memory: '1Gi'}, limits: {memory: '1Gi'}}
  inheritedMetadata:
    labels: {app.kubernetes.io/part-of: minimal, hagen.dev/region: home}
  # The plugin's sidecar mounts this too, at /projected. A pod also starts without the ConfigMap.
  projectedVolumeTemplate:
    sources:
      - configMap:
          name: postgres-main.archive
          items: [{key: sitecustomize.py, path: hagen/sitecustomize.py}]
          optional: true
  postgresql:
    parameters:
      archive_timeout: '120s'
      max_slot_wal_keep_size: '4GB'
  bootstrap:
    recovery:
      database: minimal
      owner: minimal
      secret:
        name: postgres-main-app
      source: backups_to_restore
      recoveryTarget:
        targetTime: MOMENT
  externalClusters:
    - {name: backups_to_restore, plugin: {name: barman-cloud.cloudnative-pg.io, isWALArchiver: false, parameters: {barmanObjectName: postgres-main, serverName: home}}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: restored-main
  namespace: minimal
spec:
  podSelector:
    matchLabels: {cnpg.io/cluster: restored-main}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{protocol: TCP, port: 5432}, {protocol: TCP, port: 8000}]
      from:
        - {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: cnpg-system}}}
  egress:
    - ports: [{protocol: TCP, port: 443}, {protocol: TCP, port: 6443}]
    - ports: [{protocol: TCP, port: 443}]
      to:
        - {ipBlock: {cidr: '0.0.0.0/0'}}
        - {ipBlock: {cidr: '::/0'}}
        - {ipBlock: {cidr: '10.0.0.0/8'}}
        - {ipBlock: {cidr: '172.16.0.0/12'}}
        - {ipBlock: {cidr: '192.168.0.0/16'}}
        - {ipBlock: {cidr: '100.64.0.0/10'}}
        - {ipBlock: {cidr: 'fc00::/7'}}
