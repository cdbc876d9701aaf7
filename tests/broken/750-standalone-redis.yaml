# Platforms and fields that a standalone Redis cannot use.
apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
regions:
  home: {role: primary, zones: [a, b, c]}
redis:
  machine:
    topology: standalone  # expect: BP750
    platform: hosts
    memory: 1Gi
    hosts: {one: {address: 10.0.0.1, zone: a}}
  several:
    topology: standalone
    memory: 1Gi
    shards: 3  # expect: BP751
    replicasPerShard: 1  # expect: BP751
    minReplicasToWrite: 1  # expect: BP751
    sentinel: {failoverTimeout: 20s}  # expect: BP751
    ports: {bus: 16379}  # expect: BP751
  diskless:
    topology: standalone
    memory: 1Gi
    persistence: {appendFsync: never, snapshots: []}
    storage: {size: 5Gi}  # expect: BP752
