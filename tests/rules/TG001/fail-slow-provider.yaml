apiVersion: hagen.dev/v1
kind: Overlay
objectives:
  rto: 30m  # expect: TG001
external:
  mail: {critical: true}
assessment:
  constants:
    provider-repair: {worst: 4h, basis: measured, date: 2026-01-15}
