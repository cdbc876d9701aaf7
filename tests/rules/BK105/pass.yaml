apiVersion: hagen.dev/v1
kind: Overlay
postgres:
  main:
    backup: {full: "0 2 * * 0", retention: 7d}
redis:
  sessions:
    backup: {snapshot: "*/5 * * * *", retention: 6h}
