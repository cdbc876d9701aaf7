apiVersion: hagen.dev/v1
kind: Overlay
objectives:
  rto: 30m  # expect: TG001
postgres:
  main:
    data: {restoreThroughput: 40MiB/s}
