apiVersion: hagen.dev/v1
kind: Overlay
objectives:
  scenarios:
    region-loss: {rto: 60s}
assessment:
  constants:
    dns-ttl: {worst: 20s, basis: measured, date: 2026-01-15}
