# A second repository that is the first one: one copy under two names.
apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: broken}
objectives: {availability: 99.9%, rto: 5m, rpo: 1h}
strategy: backup-and-restore
regions: {home: {role: primary, zones: [za, zb, zc]}}
postgres:
  main:
    platform: hosts
    pool: {preparedStatements: 0}
    version: 16
    replication: asynchronous
    ports: {backup: 8433}  # expect: BP165
    hosts:
      pg-1: {address: 10.0.0.11, zone: za}
      pg-2: {address: 10.0.0.12, zone: zb}
      pg-3: {address: 10.0.0.13, zone: zc, ports: {backup: 5432}}  # expect: BP165
    backup:
      full: "0 2 * * *"
      from: primary
      checks: {rows: {sql: SELECT true}}  # expect: BP165
      to:
        - backup.disk
        - backup.offsite  # expect: BP256
        - backup.elsewhere
        - backup.store
        - backup.again  # expect: BP256
        - backup.below
backup:
  disk: {kind: directory, path: /srv/backups}
  offsite: {kind: directory, path: /srv/backups/}
  elsewhere: {kind: directory, path: /srv/backups/elsewhere}
  store: {kind: s3, bucket: backups, region: eu-central-1}
  again: {kind: s3, bucket: backups, region: eu-central-1}
  below: {kind: s3, bucket: backups, region: eu-central-1, path: /below}
