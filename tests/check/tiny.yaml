# One service and one Redis, in which no rule finds anything. A check of the base of the rules takes six times as long.
apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: base}
objectives: {availability: 99.5%, rto: 1h, rpo: 2h}
regions:
  home: {role: primary, zones: [a, b, c]}
services:
  api:
    image: registry.example.com/base/api:1.0.0@sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb6
    port: 8080
    replicas: {min: 3, max: 9}
    autoscale: {cpu: 60%}
    resources: {requests: {cpu: 500m, memory: 512Mi}, limits: {memory: 512Mi}}
    probes: {readiness: {http: /health/ready}, liveness: {http: /health/live}}
redis:
  sessions:
    topology: sentinel
    minReplicasToWrite: 1
    use: sessions
    memory: 256Mi
    backup:
      snapshot: "30 * * * *"
      to: [backup.store]
      image: registry.example.com/base/redis-backup:1.0.3@sha256:3e1114bcee7332abdf91899e136d905cc29bdcf63c13d8e2eeb8d439909584a3
backup:
  store:
    kind: s3
    bucket: base-backups
    region: eu-west-1
    encryption: kms
    immutable: 7d
    accessKey: {secret: backups, key: id}
    secretKey: {secret: backups, key: secret}
operations:
  decision: {restore: 10m}
assessment:
  constants:
    notice: {worst: 10m, basis: guess, date: 2026-12-01}
    redis-lag: {worst: 1m, basis: guess, date: 2026-12-01}
  serviceLevels:
    compute: {share: 99.99%, basis: guess, date: 2026-12-01}
