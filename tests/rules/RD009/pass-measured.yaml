apiVersion: hagen.dev/v1
kind: Overlay
redis:
  sessions: {replicasPerShard: 2, objectives: {rpo: 30s}}
assessment:
  constants:
    redis-lag: {worst: 2s, basis: measured, date: 2026-01-15}
