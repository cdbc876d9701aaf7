apiVersion: hagen.dev/v1
kind: Overlay
objectives:
  scenarios:
    bad-deployment: {rto: 12m}
assessment:
  constants:
    rollback: {worst: 30s, basis: measured, date: 2026-01-15}
services:
  api: {start: 5s}
