apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
regions:
  north: {role: primary, zones: [a, b, c]}
postgres:
  main: {manager: cloudnative-pg, storage: {size: 10Gi}}  # expect: PG194
  old: {manager: cloudnative-pg, version: 14, storage: {size: 10Gi}}  # expect: PG194
