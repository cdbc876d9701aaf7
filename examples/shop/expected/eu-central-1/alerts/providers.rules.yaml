# Stores that providers run, in eu-central-1.
# For this region's own Prometheus. Each alert's annotation `threshold` explains how it follows from the blueprint.
groups:
  - name: providers
    interval: '30s'
    rules:
      - alert: ProviderStoreSilent
        expr: 'absent_over_time(aws_rds_cpuutilization_maximum{dbinstance_identifier=~"shop"}[10m])'
        for: '5m'
        labels:
          cluster: main
          component: postgres
          region: eu-central-1
          severity: critical
          system: shop
          team: shop-team
        annotations:
          description: 'The store is down or gone, its identifier is not shop, or the exporter fails. Its other alerts cannot fire.'
          escalation: on-call (answers within 15 min)
          runbook_url: https://runbooks.example.com/shop/ProviderStoreSilent
          summary: The provider publishes no metrics of postgres.main
          threshold: no value of CPUUtilization for 10m
      - alert: ProviderCpuHigh
        expr: 'max(last_over_time(aws_rds_cpuutilization_maximum{dbinstance_identifier=~"shop"}[10m])) > 90'
        for: '15m'
        labels:
          cluster: main
          component: postgres
          region: eu-central-1
          severity: warning
          system: shop
          team: shop-team
        annotations:
          description: 'Requests wait, and copies may fall behind.'
          runbook_url: https://runbooks.example.com/shop/ProviderCpuHigh
          summary: postgres.main is short of CPU
          threshold: 'CPUUtilization is above 90%'
      - alert: ProviderDiskFilling
        expr: 'min(last_over_time(aws_rds_free_storage_space_minimum{dbinstance_identifier=~"shop"}[10m])) < 2147483648'
        for: '5m'
        labels:
          cluster: main
          component: postgres
          region: eu-central-1
          severity: critical
          system: shop
          team: shop-team
        annotations:
          description: PostgreSQL stops when it is full.
          escalation: on-call (answers within 15 min)
          runbook_url: https://runbooks.example.com/shop/ProviderDiskFilling
          summary: The volume of postgres.main is nearly full
          threshold: less than 2 GiB is free
      - alert: ProviderStoreSilent
        expr: 'absent_over_time(aws_elasticache_engine_cpuutilization_maximum{cache_cluster_id=~"shop-sessions(-[0-9]{4})?-[0-9]{3}"}[10m])'
        for: '5m'
        labels:
          cluster: sessions
          component: redis
          region: eu-central-1
          severity: critical
          system: shop
          team: shop-team
        annotations:
          description: 'The store is down or gone, its identifier is not shop-sessions, or the exporter fails. Its other alerts cannot fire.'
          escalation: on-call (answers within 15 min)
          runbook_url: https://runbooks.example.com/shop/ProviderStoreSilent
          summary: The provider publishes no metrics of redis.sessions
          threshold: no value of EngineCPUUtilization for 10m
      - alert: ProviderCpuHigh
        expr: 'max(last_over_time(aws_elasticache_engine_cpuutilization_maximum{cache_cluster_id=~"shop-sessions(-[0-9]{4})?-[0-9]{3}"}[10m])) > 90'
        for: '15m'
        labels:
          cluster: sessions
          component: redis
          region: eu-central-1
          severity: warning
          system: shop
          team: shop-team
        annotations:
          description: 'Requests wait, and copies may fall behind.'
          runbook_url: https://runbooks.example.com/shop/ProviderCpuHigh
          summary: redis.sessions is short of CPU
          threshold: 'EngineCPUUtilization is above 90%'
