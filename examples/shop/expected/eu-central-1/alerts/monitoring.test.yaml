# Monitoring itself, in eu-central-1: tests of each alert, firing and silent. Run them with `promtool test rules`.
rule_files:
  - monitoring.rules.yaml
evaluation_interval: 1m
tests:
  - name: 'AlertmanagerMetricsAbsent: the exporter is gone'
    interval: '1m'
    input_series: []
    alert_rule_test:
      - eval_time: '30m'
        alertname: AlertmanagerMetricsAbsent
        exp_alerts:
          - exp_labels:
              component: monitoring
              region: eu-central-1
              severity: warning
              system: shop
              team: shop-team
            exp_annotations:
              description: 'ReceiverFailing cannot fire, so failed notifications go unnoticed.'
              runbook_url: https://runbooks.example.com/shop/AlertmanagerMetricsAbsent
              summary: Alertmanager is not scraped
              threshold: the metric is absent (R-AL-21)
  - name: 'AlertmanagerMetricsAbsent: it is scraped'
    interval: '1m'
    input_series:
      - series: 'alertmanager_notification_requests_total{integration="pagerduty"}'
        values: '1+0x35'
    alert_rule_test:
      - eval_time: '30m'
        alertname: AlertmanagerMetricsAbsent
        exp_alerts: []
  - name: 'AlertmanagerMissing: none is known'
    interval: '1m'
    input_series:
      - series: 'prometheus_notifications_alertmanagers_discovered{}'
        values: '0+0x27'
    alert_rule_test:
      - eval_time: '22m'
        alertname: AlertmanagerMissing
        exp_alerts:
          - exp_labels:
              component: monitoring
              region: eu-central-1
              severity: critical
              system: shop
              team: shop-team
            exp_annotations:
              description: "The alerts of this region are not delivered. Only the dead-man's switch reports this externally."
              escalation: on-call (answers within 15 min)
              runbook_url: https://runbooks.example.com/shop/AlertmanagerMissing
              summary: 'Prometheus has no Alertmanager, or is not scraped itself'
              threshold: at least one
  - name: 'AlertmanagerMissing: one is known'
    interval: '1m'
    input_series:
      - series: 'prometheus_notifications_alertmanagers_discovered{}'
        values: '1+0x27'
    alert_rule_test:
      - eval_time: '22m'
        alertname: AlertmanagerMissing
        exp_alerts: []
  - name: 'AlertmanagerMissing: the exporter is gone'
    interval: '1m'
    input_series: []
    alert_rule_test:
      - eval_time: '22m'
        alertname: AlertmanagerMissing
        exp_alerts:
          - exp_labels:
              component: monitoring
              region: eu-central-1
              severity: critical
              system: shop
              team: shop-team
            exp_annotations:
              description: "The alerts of this region are not delivered. Only the dead-man's switch reports this externally."
              escalation: on-call (answers within 15 min)
              runbook_url: https://runbooks.example.com/shop/AlertmanagerMissing
              summary: 'Prometheus has no Alertmanager, or is not scraped itself'
              threshold: at least one
  - name: 'ConfigurationReloadFailing: refused'
    interval: '1m'
    input_series:
      - series: 'prometheus_config_last_reload_successful{instance="a"}'
        values: '0+0x30'
    alert_rule_test:
      - eval_time: '25m'
        alertname: ConfigurationReloadFailing
        exp_alerts:
          - exp_labels:
              component: monitoring
              instance: a
              region: eu-central-1
              severity: warning
              system: shop
              team: shop-team
            exp_annotations:
              description: a still uses its last valid configuration. New rules and receivers are not active.
              runbook_url: https://runbooks.example.com/shop/ConfigurationReloadFailing
              summary: Prometheus or Alertmanager cannot reload its configuration
              threshold: the last reload succeeded
  - name: 'ConfigurationReloadFailing: accepted'
    interval: '1m'
    input_series:
      - series: 'prometheus_config_last_reload_successful{instance="a"}'
        values: '1+0x30'
    alert_rule_test:
      - eval_time: '25m'
        alertname: ConfigurationReloadFailing
        exp_alerts: []
  - name: 'NotificationsFailing: each attempt fails'
    interval: '1m'
    input_series:
      - series: 'prometheus_notifications_errors_total{alertmanager="http://a:9093/api/v2/alerts"}'
        values: '0+1x30'
    alert_rule_test:
      - eval_time: '25m'
        alertname: NotificationsFailing
        exp_alerts:
          - exp_labels:
              component: monitoring
              region: eu-central-1
              severity: critical
              system: shop
              team: shop-team
            exp_annotations:
              description: 'Prometheus cannot deliver to at least one of its Alertmanagers, or drops alerts.'
              escalation: on-call (answers within 15 min)
              runbook_url: https://runbooks.example.com/shop/NotificationsFailing
              summary: Alerts do not reach an Alertmanager
              threshold: failures go on for more than 2 min
  - name: 'NotificationsFailing: none fails'
    interval: '1m'
    input_series:
      - series: 'prometheus_notifications_errors_total{alertmanager="http://a:9093/api/v2/alerts"}'
        values: '0+0x30'
    alert_rule_test:
      - eval_time: '25m'
        alertname: NotificationsFailing
        exp_alerts: []
  - name: 'NotificationsFailing: the failures end soon'
    interval: '1m'
    input_series:
      - series: 'prometheus_notifications_errors_total{alertmanager="http://a:9093/api/v2/alerts"}'
        values: '0+0x19 1+1x2 3+0x30'
    alert_rule_test:
      - eval_time: '25m'
        alertname: NotificationsFailing
        exp_alerts: []
  - name: 'ReceiverFailing: each attempt fails'
    interval: '1m'
    input_series:
      - series: 'alertmanager_notification_requests_failed_total{integration="pagerduty"}'
        values: '0+1x34'
    alert_rule_test:
      - eval_time: '29m'
        alertname: ReceiverFailing
        exp_alerts:
          - exp_labels:
              component: monitoring
              integration: pagerduty
              region: eu-central-1
              severity: critical
              system: shop
              team: shop-team
            exp_annotations:
              description: Notifications through pagerduty fail and do not reach their recipients.
              escalation: on-call (answers within 15 min)
              runbook_url: https://runbooks.example.com/shop/ReceiverFailing
              summary: Alertmanager cannot reach a receiver
              threshold: failures go on for more than 2 min
  - name: 'ReceiverFailing: none fails'
    interval: '1m'
    input_series:
      - series: 'alertmanager_notification_requests_failed_total{integration="pagerduty"}'
        values: '0+0x34'
    alert_rule_test:
      - eval_time: '29m'
        alertname: ReceiverFailing
        exp_alerts: []
  - name: 'ReceiverFailing: the failures end soon'
    interval: '1m'
    input_series:
      - series: 'alertmanager_notification_requests_failed_total{integration="pagerduty"}'
        values: '0+0x19 1+1x2 3+0x34'
    alert_rule_test:
      - eval_time: '29m'
        alertname: ReceiverFailing
        exp_alerts: []
  - name: 'RuleEvaluationFailing: each attempt fails'
    interval: '1m'
    input_series:
      - series: 'prometheus_rule_evaluation_failures_total{rule_group="a;b"}'
        values: '0+1x30'
    alert_rule_test:
      - eval_time: '25m'
        alertname: RuleEvaluationFailing
        exp_alerts:
          - exp_labels:
              component: monitoring
              region: eu-central-1
              rule_group: a;b
              severity: critical
              system: shop
              team: shop-team
            exp_annotations:
              description: 'A rule of a;b fails, so its alert cannot fire. The usual cause is a join that matches two series.'
              escalation: on-call (answers within 15 min)
              runbook_url: https://runbooks.example.com/shop/RuleEvaluationFailing
              summary: A group of rules cannot be evaluated
              threshold: failures go on for more than 2 min
  - name: 'RuleEvaluationFailing: none fails'
    interval: '1m'
    input_series:
      - series: 'prometheus_rule_evaluation_failures_total{rule_group="a;b"}'
        values: '0+0x30'
    alert_rule_test:
      - eval_time: '25m'
        alertname: RuleEvaluationFailing
        exp_alerts: []
  - name: 'RuleEvaluationFailing: the failures end soon'
    interval: '1m'
    input_series:
      - series: 'prometheus_rule_evaluation_failures_total{rule_group="a;b"}'
        values: '0+0x19 1+1x2 3+0x30'
    alert_rule_test:
      - eval_time: '25m'
        alertname: RuleEvaluationFailing
        exp_alerts: []
  - name: 'TargetDown: it does not answer'
    interval: '1m'
    input_series:
      - series: 'up{instance="a",job="a",namespace="shop"}'
        values: '0+0x30'
    alert_rule_test:
      - eval_time: '25m'
        alertname: TargetDown
        exp_alerts:
          - exp_labels:
              component: monitoring
              instance: a
              job: a
              region: eu-central-1
              severity: warning
              system: shop
              team: shop-team
            exp_annotations:
              description: 'a a does not answer, or no target of this system is scraped. Its metrics are missing (R-AL-01, R-AL-02).'
              runbook_url: https://runbooks.example.com/shop/TargetDown
              summary: A target cannot be scraped
              threshold: a restart takes less than five minutes
  - name: 'TargetDown: it answers'
    interval: '1m'
    input_series:
      - series: 'up{instance="a",job="a",namespace="shop"}'
        values: '1+0x30'
    alert_rule_test:
      - eval_time: '25m'
        alertname: TargetDown
        exp_alerts: []
  - name: 'TargetDown: the exporter is gone'
    interval: '1m'
    input_series: []
    alert_rule_test:
      - eval_time: '25m'
        alertname: TargetDown
        exp_alerts:
          - exp_labels:
              component: monitoring
              namespace: shop
              region: eu-central-1
              severity: warning
              system: shop
              team: shop-team
            exp_annotations:
              description: '  does not answer, or no target of this system is scraped. Its metrics are missing (R-AL-01, R-AL-02).'
              runbook_url: https://runbooks.example.com/shop/TargetDown
              summary: A target cannot be scraped
              threshold: a restart takes less than five minutes
