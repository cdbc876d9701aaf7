# Redis under Sentinel on hosts with logins, encryption, a bounded replication loss and sentinels on hosts of their own, on loopback
# addresses: for tests/conformance/redis-sentinel.
apiVersion: hagen.dev/v1
kind: Blueprint
metadata:
  name: redis-sentinel-tls
objectives: {availability: 99.9%, rto: 5m, rpo: 1h}
strategy: backup-and-restore
regions:
  home: {role: primary, zones: [rack-a, rack-b, rack-c]}
redis:
  queue:
    platform: hosts
    topology: sentinel
    replicasPerShard: 2
    minReplicasToWrite: 1
    nodeTimeout: 2s
    memory: 64Mi
    use: queue
    persistence: {appendFsync: always, snapshots: []}
    tls: {certificates: /tmp/hagen-redis-sentinel-tls/tls}
    ports: {redis: 7000, sentinel: 27000}
    backup: {snapshot: "*/30 * * * *", retention: 2d, to: [backup.local]}
    sentinel:
      failoverTimeout: 5s
      hosts:
        w-1: {address: 127.0.0.81, zone: rack-a, directories: {data: /tmp/hagen-redis-sentinel-tls/w-1/data, config: /tmp/hagen-redis-sentinel-tls/w-1/config}}
        w-2: {address: 127.0.0.82, zone: rack-b, directories: {data: /tmp/hagen-redis-sentinel-tls/w-2/data, config: /tmp/hagen-redis-sentinel-tls/w-2/config}}
        w-3: {address: 127.0.0.83, zone: rack-c, directories: {data: /tmp/hagen-redis-sentinel-tls/w-3/data, config: /tmp/hagen-redis-sentinel-tls/w-3/config}}
    hosts:
      q-1: {address: 127.0.0.74, zone: rack-a, directories: {data: /tmp/hagen-redis-sentinel-tls/q-1/data, config: /tmp/hagen-redis-sentinel-tls/q-1/config}}
      q-2: {address: 127.0.0.75, zone: rack-b, directories: {data: /tmp/hagen-redis-sentinel-tls/q-2/data, config: /tmp/hagen-redis-sentinel-tls/q-2/config}}
      q-3: {address: 127.0.0.76, zone: rack-c, directories: {data: /tmp/hagen-redis-sentinel-tls/q-3/data, config: /tmp/hagen-redis-sentinel-tls/q-3/config}}
backup:
  local: {kind: directory, path: /tmp/hagen-redis-sentinel-tls/backup, encryption: none}
# The run reads the dashboard. It starts no Alertmanager.
monitoring:
  prometheus: {flavour: files}
  interval: 5s
  dashboards: true
  runbooks: https://runbooks.example.com
  exporters: {pushgateway: "127.0.0.84:9091", alertmanagers: ["127.0.0.85:9093"]}
operations:
  contacts: {on-call: {email: on-call@example.com}}
  escalation: [on-call]
  channels: {incidents: "#incidents"}
  slack: {urlFile: /tmp/hagen-redis-sentinel-tls/slack-url}
