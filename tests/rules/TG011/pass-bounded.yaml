apiVersion: hagen.dev/v1
kind: Overlay
external:
  mail: {critical: true}
assessment:
  constants:
    provider-repair: {worst: 10m, basis: measured, date: 2026-01-15}
