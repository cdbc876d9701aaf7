# A system in one server room, with its backups in another town.
apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: desk}
objectives: {rto: 2h, rpo: 2h}
regions:
  office: {role: primary, singleSite: true}
services:
  web:
    image: example.com/web:1@sha256:4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f
    port: 8080
    exposure: public
    route: {host: example.com}
    probes: {readiness: {http: /ready}, liveness: {http: /live}}
    needs:
      postgres.main: {timeout: 5s}
      redis.cache: {timeout: 1s}
postgres:
  main:
    manager: cloudnative-pg
    storage: {size: 20Gi}
    tls: {}
    backup: {to: [backup.store], full: "0 2 * * *", verify: "0 4 * * 0"}
    data: {size: 5Gi, restoreThroughput: 20MiB/s, walPerHour: 50Mi, replayThroughput: 30MiB/s}
    pool: {mode: transaction}
    image: ghcr.io/cloudnative-pg/postgresql:16.16-standard-trixie
redis:
  cache:
    topology: sentinel
    use: cache
    memory: 1Gi
    replicasPerShard: 2
    image: redis:7.4@sha256:4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f
backup:
  store: {kind: s3, bucket: desk-backups, endpoint: s3.example.com, region: branch, encryption: kms,
          accessKey: {secret: store, key: id}, secretKey: {secret: store, key: secret}}
edge:
  tls: {issuer: letsencrypt}
monitoring: {runbooks: "https://runbooks.example.org"}
operations:
  decision: {restore: 10m, regionFailover: 10m}
  contacts:
    on-call: {pagerduty: {secret: pager, key: key}, email: on-call@example.org, respondWithin: 5m}
  escalation: [on-call]
