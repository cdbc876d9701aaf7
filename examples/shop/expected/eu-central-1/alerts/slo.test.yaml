# Service level objectives, in eu-central-1: tests of each alert, firing and silent. Run them with `promtool test rules`.
rule_files:
  - slo.rules.yaml
evaluation_interval: 1m
tests:
  - name: 'ErrorBudgetBurn14x: more errors than the budget allows'
    interval: '1m'
    input_series:
      - series: 'http_requests_total{code="200",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+971200000x26'
      - series: 'http_requests_total{code="500",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+28800000x26'
    alert_rule_test:
      - eval_time: '21m'
        alertname: ErrorBudgetBurn14x
        exp_alerts:
          - exp_labels:
              component: service
              region: eu-central-1
              service: api
              severity: critical
              system: shop
              team: shop-team
            exp_annotations:
              description: 'At least 1.44 % of the requests failed over the last 1 h and the last 5 min. At this rate the error budget of 30 days is spent in 50 h. With fewer than 70 requests in 1 h, one failure fires this alert, so check the traffic before you act.'
              escalation: on-call (answers within 15 min)
              runbook_url: https://runbooks.example.com/shop/ErrorBudgetBurn14x
              summary: api burns its error budget 14.4 times too fast
              threshold: '14.4 x (1 - 99.9%) = 0.0144 (X-PR-2, F-PR-06)'
  - name: 'ErrorBudgetBurn14x: half as many errors as the threshold'
    interval: '1m'
    input_series:
      - series: 'http_requests_total{code="200",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+992800000x26'
      - series: 'http_requests_total{code="500",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+7200000x26'
    alert_rule_test:
      - eval_time: '21m'
        alertname: ErrorBudgetBurn14x
        exp_alerts: []
  - name: 'ErrorBudgetBurn14x: no errors, and so no series of them'
    interval: '1m'
    input_series:
      - series: 'http_requests_total{code="200",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+600x26'
    alert_rule_test:
      - eval_time: '21m'
        alertname: ErrorBudgetBurn14x
        exp_alerts: []
  - name: 'ErrorBudgetBurn1x: more errors than the budget allows'
    interval: '1m'
    input_series:
      - series: 'http_requests_total{code="200",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+998000000x40'
      - series: 'http_requests_total{code="500",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+2000000x40'
    alert_rule_test:
      - eval_time: '35m'
        alertname: ErrorBudgetBurn1x
        exp_alerts:
          - exp_labels:
              component: service
              region: eu-central-1
              service: api
              severity: warning
              system: shop
              team: shop-team
            exp_annotations:
              description: 'At least 0.1 % of the requests failed over the last 3 days and the last 6 h. At this rate the error budget of 30 days is spent at the end of the window. With fewer than 1000 requests in 3 days, one failure fires this alert, so check the traffic before you act.'
              runbook_url: https://runbooks.example.com/shop/ErrorBudgetBurn1x
              summary: api burns its error budget 1 times too fast
              threshold: '1 x (1 - 99.9%) = 0.001 (X-PR-2, F-PR-06)'
  - name: 'ErrorBudgetBurn1x: half as many errors as the threshold'
    interval: '1m'
    input_series:
      - series: 'http_requests_total{code="200",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+999500000x40'
      - series: 'http_requests_total{code="500",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+500000x40'
    alert_rule_test:
      - eval_time: '35m'
        alertname: ErrorBudgetBurn1x
        exp_alerts: []
  - name: 'ErrorBudgetBurn1x: no errors, and so no series of them'
    interval: '1m'
    input_series:
      - series: 'http_requests_total{code="200",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+600x40'
    alert_rule_test:
      - eval_time: '35m'
        alertname: ErrorBudgetBurn1x
        exp_alerts: []
  - name: 'ErrorBudgetBurn3x: more errors than the budget allows'
    interval: '1m'
    input_series:
      - series: 'http_requests_total{code="200",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+994000000x40'
      - series: 'http_requests_total{code="500",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+6000000x40'
    alert_rule_test:
      - eval_time: '35m'
        alertname: ErrorBudgetBurn3x
        exp_alerts:
          - exp_labels:
              component: service
              region: eu-central-1
              service: api
              severity: warning
              system: shop
              team: shop-team
            exp_annotations:
              description: 'At least 0.3 % of the requests failed over the last 24 h and the last 2 h. At this rate the error budget of 30 days is spent in 240 h. With fewer than 334 requests in 24 h, one failure fires this alert, so check the traffic before you act.'
              runbook_url: https://runbooks.example.com/shop/ErrorBudgetBurn3x
              summary: api burns its error budget 3 times too fast
              threshold: '3 x (1 - 99.9%) = 0.003 (X-PR-2, F-PR-06)'
  - name: 'ErrorBudgetBurn3x: half as many errors as the threshold'
    interval: '1m'
    input_series:
      - series: 'http_requests_total{code="200",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+998500000x40'
      - series: 'http_requests_total{code="500",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+1500000x40'
    alert_rule_test:
      - eval_time: '35m'
        alertname: ErrorBudgetBurn3x
        exp_alerts: []
  - name: 'ErrorBudgetBurn3x: no errors, and so no series of them'
    interval: '1m'
    input_series:
      - series: 'http_requests_total{code="200",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+600x40'
    alert_rule_test:
      - eval_time: '35m'
        alertname: ErrorBudgetBurn3x
        exp_alerts: []
  - name: 'ErrorBudgetBurn6x: more errors than the budget allows'
    interval: '1m'
    input_series:
      - series: 'http_requests_total{code="200",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+988000000x26'
      - series: 'http_requests_total{code="500",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+12000000x26'
    alert_rule_test:
      - eval_time: '21m'
        alertname: ErrorBudgetBurn6x
        exp_alerts:
          - exp_labels:
              component: service
              region: eu-central-1
              service: api
              severity: critical
              system: shop
              team: shop-team
            exp_annotations:
              description: 'At least 0.6 % of the requests failed over the last 6 h and the last 30 min. At this rate the error budget of 30 days is spent in 120 h. With fewer than 167 requests in 6 h, one failure fires this alert, so check the traffic before you act.'
              escalation: on-call (answers within 15 min)
              runbook_url: https://runbooks.example.com/shop/ErrorBudgetBurn6x
              summary: api burns its error budget 6 times too fast
              threshold: '6 x (1 - 99.9%) = 0.006 (X-PR-2, F-PR-06)'
  - name: 'ErrorBudgetBurn6x: half as many errors as the threshold'
    interval: '1m'
    input_series:
      - series: 'http_requests_total{code="200",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+997000000x26'
      - series: 'http_requests_total{code="500",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+3000000x26'
    alert_rule_test:
      - eval_time: '21m'
        alertname: ErrorBudgetBurn6x
        exp_alerts: []
  - name: 'ErrorBudgetBurn6x: no errors, and so no series of them'
    interval: '1m'
    input_series:
      - series: 'http_requests_total{code="200",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+600x26'
    alert_rule_test:
      - eval_time: '21m'
        alertname: ErrorBudgetBurn6x
        exp_alerts: []
  - name: 'LatencyBucketAbsent: one histogram has other buckets'
    interval: '1m'
    input_series:
      - series: 'http_request_duration_seconds_bucket{le="+Inf",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+600x35'
    alert_rule_test:
      - eval_time: '30m'
        alertname: LatencyBucketAbsent
        exp_alerts:
          - exp_labels:
              component: service
              region: eu-central-1
              service: api
              severity: warning
              system: shop
              team: shop-team
            exp_annotations:
              description: 'http_request_duration_seconds_bucket has no bucket with le=0.5, or the service is not scraped or has had no request. Its latency alerts cannot fire.'
              runbook_url: https://runbooks.example.com/shop/LatencyBucketAbsent
              summary: The latency of api is not measured
              threshold: the metric is absent (R-AL-21)
  - name: 'LatencyBucketAbsent: the bucket is there'
    interval: '1m'
    input_series:
      - series: 'http_request_duration_seconds_bucket{le="0.5",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+600x35'
    alert_rule_test:
      - eval_time: '30m'
        alertname: LatencyBucketAbsent
        exp_alerts: []
  - name: 'LatencyBudgetBurn14x: more slow requests than the budget allows'
    interval: '1m'
    input_series:
      - series: 'http_request_duration_seconds_bucket{le="+Inf",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+1000000000x26'
      - series: 'http_request_duration_seconds_bucket{le="0.5",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+712000000x26'
    alert_rule_test:
      - eval_time: '21m'
        alertname: LatencyBudgetBurn14x
        exp_alerts:
          - exp_labels:
              component: service
              region: eu-central-1
              service: api
              severity: critical
              system: shop
              team: shop-team
            exp_annotations:
              description: 'At least 14.4 % of the requests took longer than 0.5 s over the last 1 h and the last 5 min. The objective is 99% within that time.'
              escalation: on-call (answers within 15 min)
              runbook_url: https://runbooks.example.com/shop/LatencyBudgetBurn14x
              summary: api burns its latency budget 14.4 times too fast
              threshold: '14.4 x (1 - 99%) = 0.144 (X-PR-2, F-PR-06)'
  - name: 'LatencyBudgetBurn14x: half as many slow requests as the threshold'
    interval: '1m'
    input_series:
      - series: 'http_request_duration_seconds_bucket{le="+Inf",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+1000000000x26'
      - series: 'http_request_duration_seconds_bucket{le="0.5",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+928000000x26'
    alert_rule_test:
      - eval_time: '21m'
        alertname: LatencyBudgetBurn14x
        exp_alerts: []
  - name: 'LatencyBudgetBurn1x: more slow requests than the budget allows'
    interval: '1m'
    input_series:
      - series: 'http_request_duration_seconds_bucket{le="+Inf",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+1000000000x40'
      - series: 'http_request_duration_seconds_bucket{le="0.5",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+980000000x40'
    alert_rule_test:
      - eval_time: '35m'
        alertname: LatencyBudgetBurn1x
        exp_alerts:
          - exp_labels:
              component: service
              region: eu-central-1
              service: api
              severity: warning
              system: shop
              team: shop-team
            exp_annotations:
              description: 'At least 1 % of the requests took longer than 0.5 s over the last 3 days and the last 6 h. The objective is 99% within that time.'
              runbook_url: https://runbooks.example.com/shop/LatencyBudgetBurn1x
              summary: api burns its latency budget 1 times too fast
              threshold: '1 x (1 - 99%) = 0.01 (X-PR-2, F-PR-06)'
  - name: 'LatencyBudgetBurn1x: half as many slow requests as the threshold'
    interval: '1m'
    input_series:
      - series: 'http_request_duration_seconds_bucket{le="+Inf",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+1000000000x40'
      - series: 'http_request_duration_seconds_bucket{le="0.5",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+995000000x40'
    alert_rule_test:
      - eval_time: '35m'
        alertname: LatencyBudgetBurn1x
        exp_alerts: []
  - name: 'LatencyBudgetBurn3x: more slow requests than the budget allows'
    interval: '1m'
    input_series:
      - series: 'http_request_duration_seconds_bucket{le="+Inf",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+1000000000x40'
      - series: 'http_request_duration_seconds_bucket{le="0.5",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+940000000x40'
    alert_rule_test:
      - eval_time: '35m'
        alertname: LatencyBudgetBurn3x
        exp_alerts:
          - exp_labels:
              component: service
              region: eu-central-1
              service: api
              severity: warning
              system: shop
              team: shop-team
            exp_annotations:
              description: 'At least 3 % of the requests took longer than 0.5 s over the last 24 h and the last 2 h. The objective is 99% within that time.'
              runbook_url: https://runbooks.example.com/shop/LatencyBudgetBurn3x
              summary: api burns its latency budget 3 times too fast
              threshold: '3 x (1 - 99%) = 0.03 (X-PR-2, F-PR-06)'
  - name: 'LatencyBudgetBurn3x: half as many slow requests as the threshold'
    interval: '1m'
    input_series:
      - series: 'http_request_duration_seconds_bucket{le="+Inf",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+1000000000x40'
      - series: 'http_request_duration_seconds_bucket{le="0.5",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+985000000x40'
    alert_rule_test:
      - eval_time: '35m'
        alertname: LatencyBudgetBurn3x
        exp_alerts: []
  - name: 'LatencyBudgetBurn6x: more slow requests than the budget allows'
    interval: '1m'
    input_series:
      - series: 'http_request_duration_seconds_bucket{le="+Inf",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+1000000000x26'
      - series: 'http_request_duration_seconds_bucket{le="0.5",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+880000000x26'
    alert_rule_test:
      - eval_time: '21m'
        alertname: LatencyBudgetBurn6x
        exp_alerts:
          - exp_labels:
              component: service
              region: eu-central-1
              service: api
              severity: critical
              system: shop
              team: shop-team
            exp_annotations:
              description: 'At least 6 % of the requests took longer than 0.5 s over the last 6 h and the last 30 min. The objective is 99% within that time.'
              escalation: on-call (answers within 15 min)
              runbook_url: https://runbooks.example.com/shop/LatencyBudgetBurn6x
              summary: api burns its latency budget 6 times too fast
              threshold: '6 x (1 - 99%) = 0.06 (X-PR-2, F-PR-06)'
  - name: 'LatencyBudgetBurn6x: half as many slow requests as the threshold'
    interval: '1m'
    input_series:
      - series: 'http_request_duration_seconds_bucket{le="+Inf",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+1000000000x26'
      - series: 'http_request_duration_seconds_bucket{le="0.5",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+970000000x26'
    alert_rule_test:
      - eval_time: '21m'
        alertname: LatencyBudgetBurn6x
        exp_alerts: []
  - name: 'ServiceMetricsAbsent: one service has no counter'
    interval: '1m'
    input_series:
      - series: 'http_requests_total{code="200",namespace="shop",pod="storefront-5d4f8c7b9d-abcde"}'
        values: '0+600x35'
    alert_rule_test:
      - eval_time: '30m'
        alertname: ServiceMetricsAbsent
        exp_alerts:
          - exp_labels:
              component: service
              namespace: shop
              region: eu-central-1
              service: api
              severity: warning
              system: shop
              team: shop-team
            exp_annotations:
              description: 'The service is down, is not scraped, or has had no request since it started. Its SLO alerts cannot fire without the request counter.'
              runbook_url: https://runbooks.example.com/shop/ServiceMetricsAbsent
              summary: api has no request metrics
              threshold: the metric is absent (R-AL-21)
  - name: 'ServiceMetricsAbsent: requests are counted'
    interval: '1m'
    input_series:
      - series: 'http_requests_total{code="200",namespace="shop",pod="api-5d4f8c7b9d-abcde"}'
        values: '0+600x35'
      - series: 'http_requests_total{code="200",namespace="shop",pod="storefront-5d4f8c7b9d-abcde"}'
        values: '0+600x35'
    alert_rule_test:
      - eval_time: '30m'
        alertname: ServiceMetricsAbsent
        exp_alerts: []
