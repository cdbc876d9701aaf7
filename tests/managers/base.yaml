apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
regions:
  eu-west-1: {role: primary, provider: aws, zones: [eu-west-1a, eu-west-1b, eu-west-1c]}
backup:
  store: {kind: s3, bucket: shop-backups, region: eu-west-1, workloadIdentity: "arn:aws:iam::123456789012:role/backup"}
