apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: broken}
regions:
  Home:  # expect: BP009
    role: primary
    provider: aws
    zones: [za, zb, zc]
    loadBalancer: {dnsName: a-1.us-east-1.elb.amazonaws.com, hostedZoneId: Z35SXDOTRQ7X7K}  # expect: BP131
services:
  api:
    image: registry.example.com/a/b:1.0@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
    port: 8080
    exposure: external  # expect: BP017
    route: {path: /}
    autoscale: {cpu: 0.6}  # expect: BP015
    replicas: {max: 9}
    needs:
      postgre.main: {timeout: 1s}  # expect: BP009
postgres:
  main:
    platform: host  # expect: BP017
    hosts: {pg-1: {address: 10.0.0.1, zone: za}}
dns:
  zone: example.com
  hostedZoneId: Z0931127EXAMPLE
  records:
    api: {routing: geo}  # expect: BP017 BP053
