apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: broken}
regions: {home: {role: primary, zones: [za, zb, zc]}}
services:
  api:
    image: registry.example.com/a/b:1.0@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
    port: 8080
  edge:
    platform: cloud-run  # expect: BP168
    port: 8080
postgres:
  managed:
    manager: rds  # expect: BP286
    storage: {size: 1Gi}  # expect: BP165
redis:
  cache:
    platform: hosts
    memory: 1Gi
    replicasPerShard: 0
    storage: {size: 1Gi}  # expect: BP165
    hosts:
      r-1: {address: 10.0.0.1, zone: za}
      r-2: {address: 10.0.0.2, zone: zb}
      r-3: {address: 10.0.0.3, zone: zc}
monitoring:  # expect: BP221
  runbooks: https://runbooks.example.com
environments:
  own: {platform: {namespace: own}}  # expect: BP285
  shared:  # expect: BP167
    objectives: {rto: 1h}
