apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
regions:
  north: {role: primary, zones: [a, b, c]}
postgres:
  main: {manager: cloudnative-pg, image: "ghcr.io/cloudnative-pg/postgresql:16.16-standard-trixie", storage: {size: 10Gi}}
  new: {manager: cloudnative-pg, version: 19, storage: {size: 10Gi}}
  kept: {manager: cloudnative-pg, storage: {size: 10Gi}, kubernetes: {keep: [pods]}}
