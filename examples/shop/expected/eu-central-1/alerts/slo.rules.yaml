# Service level objectives, in eu-central-1.
# For this region's own Prometheus. Each alert's annotation `threshold` explains how it follows from the blueprint.
groups:
  - name: slo-0.999-http_requests_total-code
    interval: '30s'
    rules:
      - record: service:request_errors:ratio_rate5m
        expr: |-
          sum by (service) (label_replace(
            sum by (pod) (
              rate(http_requests_total{namespace="shop",pod=~"(api|storefront)-[a-z0-9]+-[a-z0-9]+",code=~"5.."}[5m])
              or
              0 * rate(http_requests_total{namespace="shop",pod=~"(api|storefront)-[a-z0-9]+-[a-z0-9]+"}[5m])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          ))
          /
          (sum by (service) (label_replace(
            sum by (pod) (
              rate(http_requests_total{namespace="shop",pod=~"(api|storefront)-[a-z0-9]+-[a-z0-9]+"}[5m])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          )) > 0)
        labels:
          batch_fd75ee36: ''
          region: eu-central-1
      - record: service:request_errors:ratio_rate30m
        expr: |-
          sum by (service) (label_replace(
            sum by (pod) (
              rate(http_requests_total{namespace="shop",pod=~"(api|storefront)-[a-z0-9]+-[a-z0-9]+",code=~"5.."}[30m])
              or
              0 * rate(http_requests_total{namespace="shop",pod=~"(api|storefront)-[a-z0-9]+-[a-z0-9]+"}[30m])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          ))
          /
          (sum by (service) (label_replace(
            sum by (pod) (
              rate(http_requests_total{namespace="shop",pod=~"(api|storefront)-[a-z0-9]+-[a-z0-9]+"}[30m])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          )) > 0)
        labels:
          batch_fd75ee36: ''
          region: eu-central-1
      - record: service:request_errors:ratio_rate1h
        expr: |-
          sum by (service) (label_replace(
            sum by (pod) (
              rate(http_requests_total{namespace="shop",pod=~"(api|storefront)-[a-z0-9]+-[a-z0-9]+",code=~"5.."}[1h])
              or
              0 * rate(http_requests_total{namespace="shop",pod=~"(api|storefront)-[a-z0-9]+-[a-z0-9]+"}[1h])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          ))
          /
          (sum by (service) (label_replace(
            sum by (pod) (
              rate(http_requests_total{namespace="shop",pod=~"(api|storefront)-[a-z0-9]+-[a-z0-9]+"}[1h])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          )) > 0)
        labels:
          batch_fd75ee36: ''
          region: eu-central-1
      - record: service:request_errors:ratio_rate2h
        expr: |-
          sum by (service) (label_replace(
            sum by (pod) (
              rate(http_requests_total{namespace="shop",pod=~"(api|storefront)-[a-z0-9]+-[a-z0-9]+",code=~"5.."}[2h])
              or
              0 * rate(http_requests_total{namespace="shop",pod=~"(api|storefront)-[a-z0-9]+-[a-z0-9]+"}[2h])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          ))
          /
          (sum by (service) (label_replace(
            sum by (pod) (
              rate(http_requests_total{namespace="shop",pod=~"(api|storefront)-[a-z0-9]+-[a-z0-9]+"}[2h])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          )) > 0)
        labels:
          batch_fd75ee36: ''
          region: eu-central-1
      - record: service:request_errors:ratio_rate6h
        expr: |-
          sum by (service) (label_replace(
            sum by (pod) (
              rate(http_requests_total{namespace="shop",pod=~"(api|storefront)-[a-z0-9]+-[a-z0-9]+",code=~"5.."}[6h])
              or
              0 * rate(http_requests_total{namespace="shop",pod=~"(api|storefront)-[a-z0-9]+-[a-z0-9]+"}[6h])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          ))
          /
          (sum by (service) (label_replace(
            sum by (pod) (
              rate(http_requests_total{namespace="shop",pod=~"(api|storefront)-[a-z0-9]+-[a-z0-9]+"}[6h])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          )) > 0)
        labels:
          batch_fd75ee36: ''
          region: eu-central-1
      - record: service:request_errors:ratio_rate1d
        expr: |-
          sum by (service) (label_replace(
            sum by (pod) (
              rate(http_requests_total{namespace="shop",pod=~"(api|storefront)-[a-z0-9]+-[a-z0-9]+",code=~"5.."}[1d])
              or
              0 * rate(http_requests_total{namespace="shop",pod=~"(api|storefront)-[a-z0-9]+-[a-z0-9]+"}[1d])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          ))
          /
          (sum by (service) (label_replace(
            sum by (pod) (
              rate(http_requests_total{namespace="shop",pod=~"(api|storefront)-[a-z0-9]+-[a-z0-9]+"}[1d])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          )) > 0)
        labels:
          batch_fd75ee36: ''
          region: eu-central-1
      - record: service:request_errors:ratio_rate3d
        expr: |-
          sum by (service) (label_replace(
            sum by (pod) (
              rate(http_requests_total{namespace="shop",pod=~"(api|storefront)-[a-z0-9]+-[a-z0-9]+",code=~"5.."}[3d])
              or
              0 * rate(http_requests_total{namespace="shop",pod=~"(api|storefront)-[a-z0-9]+-[a-z0-9]+"}[3d])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          ))
          /
          (sum by (service) (label_replace(
            sum by (pod) (
              rate(http_requests_total{namespace="shop",pod=~"(api|storefront)-[a-z0-9]+-[a-z0-9]+"}[3d])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          )) > 0)
        labels:
          batch_fd75ee36: ''
          region: eu-central-1
      - record: service:slo_objective:ratio
        expr: |-
          label_replace(vector(0.999), "service", "api", "", "")
          or label_replace(vector(0.999), "service", "storefront", "", "")
        labels:
          batch_fd75ee36: ''
          region: eu-central-1
      - record: service:error_budget_left:ratio
        expr: '1 - avg_over_time(service:request_errors:ratio_rate5m{region="eu-central-1",service=~"api|storefront"}[720h]) / 0.001'
        labels:
          batch_fd75ee36: ''
          region: eu-central-1
      - alert: ErrorBudgetBurn14x
        expr: |-
          service:request_errors:ratio_rate1h{region="eu-central-1",service=~"api|storefront"} > 0.0144
          and
          service:request_errors:ratio_rate5m{region="eu-central-1",service=~"api|storefront"} > 0.0144
        for: '1m'
        labels:
          batch_fd75ee36: ''
          component: service
          region: eu-central-1
          severity: critical
          system: shop
          team: shop-team
        annotations:
          description: 'At least 1.44 % of the requests failed over the last 1 h and the last 5 min. At this rate the error budget of 30 days is spent in 50 h. With fewer than 70 requests in 1 h, one failure fires this alert, so check the traffic before you act.'
          escalation: on-call (answers within 15 min)
          runbook_url: https://runbooks.example.com/shop/ErrorBudgetBurn14x
          summary: '{{ $labels.service }} burns its error budget 14.4 times too fast'
          threshold: '14.4 x (1 - 99.9%) = 0.0144 (X-PR-2, F-PR-06)'
      - alert: ErrorBudgetBurn6x
        expr: |-
          service:request_errors:ratio_rate6h{region="eu-central-1",service=~"api|storefront"} > 0.006
          and
          service:request_errors:ratio_rate30m{region="eu-central-1",service=~"api|storefront"} > 0.006
        for: '1m'
        labels:
          batch_fd75ee36: ''
          component: service
          region: eu-central-1
          severity: critical
          system: shop
          team: shop-team
        annotations:
          description: 'At least 0.6 % of the requests failed over the last 6 h and the last 30 min. At this rate the error budget of 30 days is spent in 120 h. With fewer than 167 requests in 6 h, one failure fires this alert, so check the traffic before you act.'
          escalation: on-call (answers within 15 min)
          runbook_url: https://runbooks.example.com/shop/ErrorBudgetBurn6x
          summary: '{{ $labels.service }} burns its error budget 6 times too fast'
          threshold: '6 x (1 - 99.9%) = 0.006 (X-PR-2, F-PR-06)'
      - alert: ErrorBudgetBurn3x
        expr: |-
          service:request_errors:ratio_rate1d{region="eu-central-1",service=~"api|storefront"} > 0.003
          and
          service:request_errors:ratio_rate2h{region="eu-central-1",service=~"api|storefront"} > 0.003
        for: '15m'
        labels:
          batch_fd75ee36: ''
          component: service
          region: eu-central-1
          severity: warning
          system: shop
          team: shop-team
        annotations:
          description: 'At least 0.3 % of the requests failed over the last 24 h and the last 2 h. At this rate the error budget of 30 days is spent in 240 h. With fewer than 334 requests in 24 h, one failure fires this alert, so check the traffic before you act.'
          runbook_url: https://runbooks.example.com/shop/ErrorBudgetBurn3x
          summary: '{{ $labels.service }} burns its error budget 3 times too fast'
          threshold: '3 x (1 - 99.9%) = 0.003 (X-PR-2, F-PR-06)'
      - alert: ErrorBudgetBurn1x
        expr: |-
          service:request_errors:ratio_rate3d{region="eu-central-1",service=~"api|storefront"} > 0.001
          and
          service:request_errors:ratio_rate6h{region="eu-central-1",service=~"api|storefront"} > 0.001
        for: '15m'
        labels:
          batch_fd75ee36: ''
          component: service
          region: eu-central-1
          severity: warning
          system: shop
          team: shop-team
        annotations:
          description: 'At least 0.1 % of the requests failed over the last 3 days and the last 6 h. At this rate the error budget of 30 days is spent at the end of the window. With fewer than 1000 requests in 3 days, one failure fires this alert, so check the traffic before you act.'
          runbook_url: https://runbooks.example.com/shop/ErrorBudgetBurn1x
          summary: '{{ $labels.service }} burns its error budget 1 times too fast'
          threshold: '1 x (1 - 99.9%) = 0.001 (X-PR-2, F-PR-06)'
      - alert: ServiceMetricsAbsent
        expr: |-
          group by (service) (service:slo_objective:ratio{service=~"api|storefront"})
          unless on (service)
          sum by (service) (label_replace(
            sum by (pod) (
              http_requests_total{namespace="shop",pod=~"(api|storefront)-[a-z0-9]+-[a-z0-9]+"}
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          ))
        for: '10m'
        labels:
          batch_fd75ee36: ''
          component: service
          namespace: shop
          region: eu-central-1
          severity: warning
          system: shop
          team: shop-team
        annotations:
          description: 'The service is down, is not scraped, or has had no request since it started. Its SLO alerts cannot fire without the request counter.'
          runbook_url: https://runbooks.example.com/shop/ServiceMetricsAbsent
          summary: '{{ $labels.service }} has no request metrics'
          threshold: the metric is absent (R-AL-21)
  - name: latency-500ms-0.99-http_request_duration_seconds_bucket-le
    interval: '30s'
    rules:
      - record: service:request_slow:ratio_rate5m
        expr: |-
          1 - sum by (service) (label_replace(
            sum by (pod) (
              rate(http_request_duration_seconds_bucket{namespace="shop",pod=~"(api)-[a-z0-9]+-[a-z0-9]+",le=~"0\\.5(\\.0)?"}[5m])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          ))
          /
          (sum by (service) (label_replace(
            sum by (pod) (
              rate(http_request_duration_seconds_bucket{namespace="shop",pod=~"(api)-[a-z0-9]+-[a-z0-9]+",le="+Inf"}[5m])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          )) > 0)
        labels:
          batch_a91cdbc4: ''
          region: eu-central-1
      - record: service:request_slow:ratio_rate30m
        expr: |-
          1 - sum by (service) (label_replace(
            sum by (pod) (
              rate(http_request_duration_seconds_bucket{namespace="shop",pod=~"(api)-[a-z0-9]+-[a-z0-9]+",le=~"0\\.5(\\.0)?"}[30m])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          ))
          /
          (sum by (service) (label_replace(
            sum by (pod) (
              rate(http_request_duration_seconds_bucket{namespace="shop",pod=~"(api)-[a-z0-9]+-[a-z0-9]+",le="+Inf"}[30m])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          )) > 0)
        labels:
          batch_a91cdbc4: ''
          region: eu-central-1
      - record: service:request_slow:ratio_rate1h
        expr: |-
          1 - sum by (service) (label_replace(
            sum by (pod) (
              rate(http_request_duration_seconds_bucket{namespace="shop",pod=~"(api)-[a-z0-9]+-[a-z0-9]+",le=~"0\\.5(\\.0)?"}[1h])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          ))
          /
          (sum by (service) (label_replace(
            sum by (pod) (
              rate(http_request_duration_seconds_bucket{namespace="shop",pod=~"(api)-[a-z0-9]+-[a-z0-9]+",le="+Inf"}[1h])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          )) > 0)
        labels:
          batch_a91cdbc4: ''
          region: eu-central-1
      - record: service:request_slow:ratio_rate2h
        expr: |-
          1 - sum by (service) (label_replace(
            sum by (pod) (
              rate(http_request_duration_seconds_bucket{namespace="shop",pod=~"(api)-[a-z0-9]+-[a-z0-9]+",le=~"0\\.5(\\.0)?"}[2h])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          ))
          /
          (sum by (service) (label_replace(
            sum by (pod) (
              rate(http_request_duration_seconds_bucket{namespace="shop",pod=~"(api)-[a-z0-9]+-[a-z0-9]+",le="+Inf"}[2h])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          )) > 0)
        labels:
          batch_a91cdbc4: ''
          region: eu-central-1
      - record: service:request_slow:ratio_rate6h
        expr: |-
          1 - sum by (service) (label_replace(
            sum by (pod) (
              rate(http_request_duration_seconds_bucket{namespace="shop",pod=~"(api)-[a-z0-9]+-[a-z0-9]+",le=~"0\\.5(\\.0)?"}[6h])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          ))
          /
          (sum by (service) (label_replace(
            sum by (pod) (
              rate(http_request_duration_seconds_bucket{namespace="shop",pod=~"(api)-[a-z0-9]+-[a-z0-9]+",le="+Inf"}[6h])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          )) > 0)
        labels:
          batch_a91cdbc4: ''
          region: eu-central-1
      - record: service:request_slow:ratio_rate1d
        expr: |-
          1 - sum by (service) (label_replace(
            sum by (pod) (
              rate(http_request_duration_seconds_bucket{namespace="shop",pod=~"(api)-[a-z0-9]+-[a-z0-9]+",le=~"0\\.5(\\.0)?"}[1d])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          ))
          /
          (sum by (service) (label_replace(
            sum by (pod) (
              rate(http_request_duration_seconds_bucket{namespace="shop",pod=~"(api)-[a-z0-9]+-[a-z0-9]+",le="+Inf"}[1d])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          )) > 0)
        labels:
          batch_a91cdbc4: ''
          region: eu-central-1
      - record: service:request_slow:ratio_rate3d
        expr: |-
          1 - sum by (service) (label_replace(
            sum by (pod) (
              rate(http_request_duration_seconds_bucket{namespace="shop",pod=~"(api)-[a-z0-9]+-[a-z0-9]+",le=~"0\\.5(\\.0)?"}[3d])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          ))
          /
          (sum by (service) (label_replace(
            sum by (pod) (
              rate(http_request_duration_seconds_bucket{namespace="shop",pod=~"(api)-[a-z0-9]+-[a-z0-9]+",le="+Inf"}[3d])
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          )) > 0)
        labels:
          batch_a91cdbc4: ''
          region: eu-central-1
      - alert: LatencyBudgetBurn14x
        expr: |-
          service:request_slow:ratio_rate1h{region="eu-central-1",service=~"api"} > 0.144
          and
          service:request_slow:ratio_rate5m{region="eu-central-1",service=~"api"} > 0.144
        for: '1m'
        labels:
          batch_a91cdbc4: ''
          component: service
          region: eu-central-1
          severity: critical
          system: shop
          team: shop-team
        annotations:
          description: 'At least 14.4 % of the requests took longer than 0.5 s over the last 1 h and the last 5 min. The objective is 99% within that time.'
          escalation: on-call (answers within 15 min)
          runbook_url: https://runbooks.example.com/shop/LatencyBudgetBurn14x
          summary: '{{ $labels.service }} burns its latency budget 14.4 times too fast'
          threshold: '14.4 x (1 - 99%) = 0.144 (X-PR-2, F-PR-06)'
      - alert: LatencyBudgetBurn6x
        expr: |-
          service:request_slow:ratio_rate6h{region="eu-central-1",service=~"api"} > 0.06
          and
          service:request_slow:ratio_rate30m{region="eu-central-1",service=~"api"} > 0.06
        for: '1m'
        labels:
          batch_a91cdbc4: ''
          component: service
          region: eu-central-1
          severity: critical
          system: shop
          team: shop-team
        annotations:
          description: 'At least 6 % of the requests took longer than 0.5 s over the last 6 h and the last 30 min. The objective is 99% within that time.'
          escalation: on-call (answers within 15 min)
          runbook_url: https://runbooks.example.com/shop/LatencyBudgetBurn6x
          summary: '{{ $labels.service }} burns its latency budget 6 times too fast'
          threshold: '6 x (1 - 99%) = 0.06 (X-PR-2, F-PR-06)'
      - alert: LatencyBudgetBurn3x
        expr: |-
          service:request_slow:ratio_rate1d{region="eu-central-1",service=~"api"} > 0.03
          and
          service:request_slow:ratio_rate2h{region="eu-central-1",service=~"api"} > 0.03
        for: '15m'
        labels:
          batch_a91cdbc4: ''
          component: service
          region: eu-central-1
          severity: warning
          system: shop
          team: shop-team
        annotations:
          description: 'At least 3 % of the requests took longer than 0.5 s over the last 24 h and the last 2 h. The objective is 99% within that time.'
          runbook_url: https://runbooks.example.com/shop/LatencyBudgetBurn3x
          summary: '{{ $labels.service }} burns its latency budget 3 times too fast'
          threshold: '3 x (1 - 99%) = 0.03 (X-PR-2, F-PR-06)'
      - alert: LatencyBudgetBurn1x
        expr: |-
          service:request_slow:ratio_rate3d{region="eu-central-1",service=~"api"} > 0.01
          and
          service:request_slow:ratio_rate6h{region="eu-central-1",service=~"api"} > 0.01
        for: '15m'
        labels:
          batch_a91cdbc4: ''
          component: service
          region: eu-central-1
          severity: warning
          system: shop
          team: shop-team
        annotations:
          description: 'At least 1 % of the requests took longer than 0.5 s over the last 3 days and the last 6 h. The objective is 99% within that time.'
          runbook_url: https://runbooks.example.com/shop/LatencyBudgetBurn1x
          summary: '{{ $labels.service }} burns its latency budget 1 times too fast'
          threshold: '1 x (1 - 99%) = 0.01 (X-PR-2, F-PR-06)'
      - alert: LatencyBucketAbsent
        expr: |-
          (
            label_replace(vector(1), "service", "api", "", "")
          )
          unless on (service)
          sum by (service) (label_replace(
            sum by (pod) (
              http_request_duration_seconds_bucket{namespace="shop",pod=~"(api)-[a-z0-9]+-[a-z0-9]+",le=~"0\\.5(\\.0)?"}
            ),
            "service", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]+"
          ))
        for: '10m'
        labels:
          batch_a91cdbc4: ''
          component: service
          region: eu-central-1
          severity: warning
          system: shop
          team: shop-team
        annotations:
          description: 'http_request_duration_seconds_bucket has no bucket with le=0.5, or the service is not scraped or has had no request. Its latency alerts cannot fire.'
          runbook_url: https://runbooks.example.com/shop/LatencyBucketAbsent
          summary: 'The latency of {{ $labels.service }} is not measured'
          threshold: the metric is absent (R-AL-21)
