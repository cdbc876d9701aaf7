apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: hosts}
regions:
  home: {role: primary, zones: [a, b, c]}
postgres:
  main:
    platform: hosts
    hosts:
      pg-1: {address: 10.0.1.11, zone: a}
      pg-2: {address: 10.0.2.11, zone: b}
      pg-3: {address: 10.0.3.11, zone: c}
    pool: {mode: transaction}
    tls: {enabled: false}  # expect: PG021
