apiVersion: hagen.dev/v1
kind: Overlay
objectives:
  availability: 99.9%  # expect: TG102
assessment:
  frequency:
    node-loss: {every: 6h, basis: measured, date: 2026-11-30}
