# Monitoring itself, in eu-central-1.
# For this region's own Prometheus. Each alert's annotation `threshold` explains how it follows from the blueprint.
groups:
  - name: monitoring
    interval: '30s'
    rules:
      - alert: RuleEvaluationFailing
        expr: 'sum by (rule_group) (increase(prometheus_rule_evaluation_failures_total[3m])) > 0'
        for: '5m'
        labels:
          component: monitoring
          region: eu-central-1
          severity: critical
          system: shop
          team: shop-team
        annotations:
          description: 'A rule of {{ $labels.rule_group }} fails, so its alert cannot fire. The usual cause is a join that matches two series.'
          escalation: on-call (answers within 15 min)
          runbook_url: https://runbooks.example.com/shop/RuleEvaluationFailing
          summary: A group of rules cannot be evaluated
          threshold: failures go on for more than 2 min
      - alert: AlertmanagerMissing
        expr: |-
          max(prometheus_notifications_alertmanagers_discovered) < 1
          or
          absent(prometheus_notifications_alertmanagers_discovered)
        for: '2m'
        labels:
          component: monitoring
          region: eu-central-1
          severity: critical
          system: shop
          team: shop-team
        annotations:
          description: "The alerts of this region are not delivered. Only the dead-man's switch reports this externally."
          escalation: on-call (answers within 15 min)
          runbook_url: https://runbooks.example.com/shop/AlertmanagerMissing
          summary: 'Prometheus has no Alertmanager, or is not scraped itself'
          threshold: at least one
      - alert: NotificationsFailing
        expr: |-
          sum(rate(prometheus_notifications_errors_total[3m])) > 0
          or
          sum(rate(prometheus_notifications_dropped_total[3m])) > 0
        for: '5m'
        labels:
          component: monitoring
          region: eu-central-1
          severity: critical
          system: shop
          team: shop-team
        annotations:
          description: 'Prometheus cannot deliver to at least one of its Alertmanagers, or drops alerts.'
          escalation: on-call (answers within 15 min)
          runbook_url: https://runbooks.example.com/shop/NotificationsFailing
          summary: Alerts do not reach an Alertmanager
          threshold: failures go on for more than 2 min
      - alert: ReceiverFailing
        expr: 'sum by (integration) (rate(alertmanager_notification_requests_failed_total[7m])) > 0'
        for: '9m'
        labels:
          component: monitoring
          region: eu-central-1
          severity: critical
          system: shop
          team: shop-team
        annotations:
          description: 'Notifications through {{ $labels.integration }} fail and do not reach their recipients.'
          escalation: on-call (answers within 15 min)
          runbook_url: https://runbooks.example.com/shop/ReceiverFailing
          summary: Alertmanager cannot reach a receiver
          threshold: failures go on for more than 2 min
      - alert: ConfigurationReloadFailing
        expr: |-
          prometheus_config_last_reload_successful == 0
          or
          alertmanager_config_last_reload_successful == 0
        for: '5m'
        labels:
          component: monitoring
          region: eu-central-1
          severity: warning
          system: shop
          team: shop-team
        annotations:
          description: '{{ $labels.instance }} still uses its last valid configuration. New rules and receivers are not active.'
          runbook_url: https://runbooks.example.com/shop/ConfigurationReloadFailing
          summary: Prometheus or Alertmanager cannot reload its configuration
          threshold: the last reload succeeded
      - alert: AlertmanagerMetricsAbsent
        expr: absent(alertmanager_notification_requests_total)
        for: '10m'
        labels:
          component: monitoring
          region: eu-central-1
          severity: warning
          system: shop
          team: shop-team
        annotations:
          description: 'ReceiverFailing cannot fire, so failed notifications go unnoticed.'
          runbook_url: https://runbooks.example.com/shop/AlertmanagerMetricsAbsent
          summary: Alertmanager is not scraped
          threshold: the metric is absent (R-AL-21)
      - alert: TargetDown
        expr: |-
          max by (job, instance) (up{namespace="shop"}) == 0
          or
          absent(up{namespace="shop"})
        for: '5m'
        labels:
          component: monitoring
          region: eu-central-1
          severity: warning
          system: shop
          team: shop-team
        annotations:
          description: '{{ $labels.job }} {{ $labels.instance }} does not answer, or no target of this system is scraped. Its metrics are missing (R-AL-01, R-AL-02).'
          runbook_url: https://runbooks.example.com/shop/TargetDown
          summary: A target cannot be scraped
          threshold: a restart takes less than five minutes
