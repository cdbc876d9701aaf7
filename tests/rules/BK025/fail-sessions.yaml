# The general objective covers sessions too.
apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: logins}
objectives: {rpo: 1h}
regions: {home: {role: primary, zones: [a, b, c]}}
redis:
  logins: {use: sessions, topology: sentinel, memory: 1Gi}  # expect: BK025
backup:
  store: {kind: s3, bucket: logins-backups, region: eu-west-1}
