apiVersion: hagen.dev/v1
kind: Overlay
assessment:
  frequency:
    node-loss: {every: 6h, share: 10%, basis: measured, date: 2026-11-30}
