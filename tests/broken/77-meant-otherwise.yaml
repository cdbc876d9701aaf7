apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: broken}
regions:
  us-east-1:
    role: primary
    provider: aws
    zones: [za, za, zb, zb]  # expect: BP021
    loadBalancer: {dnsName: a-1.elb.us-east-1.amazonaws.com}  # expect: BP055
  eu-west-1: {role: secondary, zones: zd}  # expect: BP006
dns: {zone: example.com, hostedZoneId: Z0931127EXAMPLE, records: {api: {routing: simple}}}
services:
  api:
    image: registry.example.com/a/b:1.0@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
    port: 8080
    env:
      A: {secret: api, key: token}  # expect: BP006
    secrets:
      B: x  # expect: BP006
    needs:
      postgres: main  # expect: BP009
      external.one:
        via: pool  # expect: BP035
        read: local  # expect: BP035
external: {one: {url: "https://one.example.com"}}
postgres:
  main:  # expect: BP041
    storage: {size: 10Gi}
    backup:
      full: "0 2 * * *"
      to: [postgres.main]  # expect: BP010
  half:  # expect: BP041
    storage: {size: 10Gi}
    image: registry.example.com/a/b  # expect: BP019
redis:
  cache: {}  # expect: BP008
