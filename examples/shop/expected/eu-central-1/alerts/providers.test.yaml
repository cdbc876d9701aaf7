# Stores that providers run, in eu-central-1: tests of each alert, firing and silent. Run them with `promtool test rules`.
rule_files:
  - providers.rules.yaml
evaluation_interval: 1m
tests:
  - name: 'ProviderCpuHigh: it is above'
    interval: '1m'
    input_series:
      - series: 'aws_rds_cpuutilization_maximum{dbinstance_identifier="shop"}'
        values: '95+0x40'
      - series: 'aws_elasticache_engine_cpuutilization_maximum{cache_cluster_id="shop-sessions-001"}'
        values: '95+0x40'
    alert_rule_test:
      - eval_time: '35m'
        alertname: ProviderCpuHigh
        exp_alerts:
          - exp_labels:
              cluster: main
              component: postgres
              region: eu-central-1
              severity: warning
              system: shop
              team: shop-team
            exp_annotations:
              description: 'Requests wait, and copies may fall behind.'
              runbook_url: https://runbooks.example.com/shop/ProviderCpuHigh
              summary: postgres.main is short of CPU
              threshold: 'CPUUtilization is above 90%'
          - exp_labels:
              cluster: sessions
              component: redis
              region: eu-central-1
              severity: warning
              system: shop
              team: shop-team
            exp_annotations:
              description: 'Requests wait, and copies may fall behind.'
              runbook_url: https://runbooks.example.com/shop/ProviderCpuHigh
              summary: redis.sessions is short of CPU
              threshold: 'EngineCPUUtilization is above 90%'
  - name: 'ProviderCpuHigh: it is below'
    interval: '1m'
    input_series:
      - series: 'aws_rds_cpuutilization_maximum{dbinstance_identifier="shop"}'
        values: '85+0x40'
      - series: 'aws_elasticache_engine_cpuutilization_maximum{cache_cluster_id="shop-sessions-001"}'
        values: '85+0x40'
    alert_rule_test:
      - eval_time: '35m'
        alertname: ProviderCpuHigh
        exp_alerts: []
  - name: 'ProviderDiskFilling: little is free'
    interval: '1m'
    input_series:
      - series: 'aws_rds_free_storage_space_minimum{dbinstance_identifier="shop"}'
        values: '1073741824+0x30'
    alert_rule_test:
      - eval_time: '25m'
        alertname: ProviderDiskFilling
        exp_alerts:
          - exp_labels:
              cluster: main
              component: postgres
              region: eu-central-1
              severity: critical
              system: shop
              team: shop-team
            exp_annotations:
              description: PostgreSQL stops when it is full.
              escalation: on-call (answers within 15 min)
              runbook_url: https://runbooks.example.com/shop/ProviderDiskFilling
              summary: The volume of postgres.main is nearly full
              threshold: less than 2 GiB is free
  - name: 'ProviderDiskFilling: enough is free'
    interval: '1m'
    input_series:
      - series: 'aws_rds_free_storage_space_minimum{dbinstance_identifier="shop"}'
        values: '4294967296+0x30'
    alert_rule_test:
      - eval_time: '25m'
        alertname: ProviderDiskFilling
        exp_alerts: []
  - name: 'ProviderStoreSilent: the exporter is gone'
    interval: '1m'
    input_series: []
    alert_rule_test:
      - eval_time: '25m'
        alertname: ProviderStoreSilent
        exp_alerts:
          - exp_labels:
              cluster: main
              component: postgres
              region: eu-central-1
              severity: critical
              system: shop
              team: shop-team
            exp_annotations:
              description: 'The store is down or gone, its identifier is not shop, or the exporter fails. Its other alerts cannot fire.'
              escalation: on-call (answers within 15 min)
              runbook_url: https://runbooks.example.com/shop/ProviderStoreSilent
              summary: The provider publishes no metrics of postgres.main
              threshold: no value of CPUUtilization for 10m
          - exp_labels:
              cluster: sessions
              component: redis
              region: eu-central-1
              severity: critical
              system: shop
              team: shop-team
            exp_annotations:
              description: 'The store is down or gone, its identifier is not shop-sessions, or the exporter fails. Its other alerts cannot fire.'
              escalation: on-call (answers within 15 min)
              runbook_url: https://runbooks.example.com/shop/ProviderStoreSilent
              summary: The provider publishes no metrics of redis.sessions
              threshold: no value of EngineCPUUtilization for 10m
  - name: 'ProviderStoreSilent: it reports'
    interval: '1m'
    input_series:
      - series: 'aws_rds_cpuutilization_maximum{dbinstance_identifier="shop"}'
        values: '0+0x30'
      - series: 'aws_elasticache_engine_cpuutilization_maximum{cache_cluster_id="shop-sessions-001"}'
        values: '0+0x30'
    alert_rule_test:
      - eval_time: '25m'
        alertname: ProviderStoreSilent
        exp_alerts: []
