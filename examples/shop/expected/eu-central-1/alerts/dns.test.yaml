# Public hosts and the regions behind them, in eu-central-1: tests of each alert, firing and silent. Run them with `promtool test rules`.
rule_files:
  - dns.rules.yaml
evaluation_interval: 1m
tests:
  - name: 'PublicEndpointDown: no answer'
    interval: '1m'
    input_series:
      - series: 'probe_success{host="shop.example.com",instance="https://shop.example.com/ready",probe="public",region="eu-central-1"}'
        values: '0+0x26'
    alert_rule_test:
      - eval_time: '21m'
        alertname: PublicEndpointDown
        exp_alerts:
          - exp_labels:
              component: edge
              host: shop.example.com
              region: eu-central-1
              severity: critical
              system: shop
              team: shop-team
            exp_annotations:
              description: 'The probe uses the public name, as clients do. DNS, the certificate, the load balancer or a backend has failed, or blackbox_exporter is down.'
              escalation: on-call (answers within 15 min)
              runbook_url: https://runbooks.example.com/shop/PublicEndpointDown
              summary: shop.example.com does not answer
              threshold: every probe failed for a minute
  - name: 'PublicEndpointDown: it answers'
    interval: '1m'
    input_series:
      - series: 'probe_success{host="shop.example.com",instance="https://shop.example.com/ready",probe="public",region="eu-central-1"}'
        values: '1+0x26'
    alert_rule_test:
      - eval_time: '21m'
        alertname: PublicEndpointDown
        exp_alerts: []
  - name: 'PublicEndpointDown: the exporter is gone'
    interval: '1m'
    input_series: []
    alert_rule_test:
      - eval_time: '21m'
        alertname: PublicEndpointDown
        exp_alerts:
          - exp_labels:
              component: edge
              host: shop.example.com
              probe: public
              region: eu-central-1
              severity: critical
              system: shop
              team: shop-team
            exp_annotations:
              description: 'The probe uses the public name, as clients do. DNS, the certificate, the load balancer or a backend has failed, or blackbox_exporter is down.'
              escalation: on-call (answers within 15 min)
              runbook_url: https://runbooks.example.com/shop/PublicEndpointDown
              summary: shop.example.com does not answer
              threshold: every probe failed for a minute
