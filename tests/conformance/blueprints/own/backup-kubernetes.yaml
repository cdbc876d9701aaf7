# A cluster on Kubernetes with backups, for tests/conformance/backup-kubernetes.
apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: copied}
objectives: {availability: 99.9%, rto: 30m, rpo: 5m}
regions:
  home: {role: primary, zones: [zone-a, zone-b, zone-c]}
postgres:
  main:
    version: 15
    image: registry.example.com/minimal/postgres-patroni:15.8@sha256:618f9f7315683797fe8c75fb1833bdf7f9663bf996f6cc3bf9db2356a9d69f6a
    consensus: {kind: kubernetes}
    pool: {kind: none}
    storage: {size: 20Gi}
    backup:
      full: "0 2 * * *"
      incremental: "0 * * * *"
      to: [backup.store]
      verify: "0 4 1 * *"
      checks:
        all-rows: {database: postgres, sql: "SELECT count(*) = 20000 FROM copied"}
        text:
          database: postgres
          sql: |
            -- Neither the shell nor psql may expand this.
            SELECT length($$'"$(id)`id`:USER\$$) = 17
              AND current_setting('hagen.moment')::timestamptz > now() - interval '1 day'
backup:
  store: {kind: s3, bucket: backups, region: eu-central-1, encryption: none}
