apiVersion: hagen.dev/v1
kind: Overlay
postgres:
  main: {data: null}
assessment:
  constants:
    restore: {worst: 4m, basis: measured, date: 2026-01-15}
