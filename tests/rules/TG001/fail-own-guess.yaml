apiVersion: hagen.dev/v1
kind: Overlay
objectives:
  scenarios:
    bad-deployment: {rto: 12m}  # expect: TG001
assessment:
  constants:
    rollback: {worst: 5m, basis: guess, date: 2026-01-15}
