# The starting point of docs/guides/second-region.md: a service and its database in one region.
apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
objectives: {rto: 45m, rpo: 5m, scenarios: {data-corruption: {rto: 2h}}}

regions:
  east: {role: primary, provider: aws, kubeContext: east, zones: [east-a, east-b, east-c]}

services:
  shop:
    image: registry.example.com/shop:1.0.0@sha256:05bd7063f741746ae6486eb0c4e19f905b084349f50a364ffdf2e833c6118bc4
    port: 8080
    probes: {readiness: {http: /ready}, liveness: {http: /live}}
    metrics: {requests: http_requests_total, code: code}
    needs:
      postgres.main: {via: pool, timeout: 5s, poolSize: 5}

postgres:
  main:
    manager: cloudnative-pg
    version: 15
    image: ghcr.io/cloudnative-pg/postgresql:15.20-standard-trixie
    members: 2
    pool: {replicas: 2, mode: session}
    storage: {size: 10Gi}
    resources: {cpu: 100m, memory: 256Mi}
    backup: {full: "0 2 * * *", verify: "0 4 * * 0", to: [backup.store]}
    data: {size: 100Mi, restoreThroughput: 50MiB/s, walPerHour: 16Mi, replayThroughput: 20MiB/s}

backup:
  store:
    kind: s3
    bucket: shop-backups
    region: ca-central-1
    endpoint: store.shop.example.com
    otherAccount: true
    immutable: 7d
    accessKey: {secret: store, key: id}
    secretKey: {secret: store, key: secret}
    encryption: kms

monitoring:
  runbooks: https://runbooks.example.com
  exporters: {pushgateway: "pushgateway.example.com:9091"}

operations:
  contacts:
    on-call: {pagerduty: {secret: pagerduty, key: routing-key}, respondWithin: 5m}
  escalation: [on-call]
  channels: {incidents: "#incidents"}
  slack: {urlFile: /etc/alertmanager/secrets/slack/url}
  deadMan: {urlFile: /etc/alertmanager/secrets/heartbeat/url}
  decision: {restore: 10m}

assessment:
  constants:
    notice: {worst: 15m, basis: guess, date: 2026-12-01}
