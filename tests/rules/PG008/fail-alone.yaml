apiVersion: hagen.dev/v1
kind: Overlay
postgres:
  main:
    members: 1
    replication: synchronous-strict  # expect: PG008
