# Prometheus objects for eu-central-1: the rules of eu-central-1/alerts, and the scrape targets that no ServiceMonitor or PodMonitor covers.
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: shop-slo
  namespace: shop
  labels:
    hagen.dev/after-jobs: 'true'
    app.kubernetes.io/name: shop
    app.kubernetes.io/component: monitoring
    app.kubernetes.io/part-of: shop
    app.kubernetes.io/managed-by: hagen
  annotations:
    argocd.argoproj.io/sync-options: PruneLast=true
    argocd.argoproj.io/sync-wave: '2'
spec:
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
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: shop-kubernetes
  namespace: shop
  labels:
    hagen.dev/after-jobs: 'true'
    app.kubernetes.io/name: shop
    app.kubernetes.io/component: monitoring
    app.kubernetes.io/part-of: shop
    app.kubernetes.io/managed-by: hagen
  annotations:
    argocd.argoproj.io/sync-options: PruneLast=true
    argocd.argoproj.io/sync-wave: '2'
spec:
  groups:
    - name: kubernetes
      interval: '30s'
      rules:
        - alert: KubeStateMetricsAbsent
          expr: 'absent(kube_node_status_condition{condition="Ready",status="true"})'
          for: '2m'
          labels:
            component: kubernetes
            region: eu-central-1
            severity: critical
            system: shop
            team: shop-team
          annotations:
            description: 'kube-state-metrics is down or is not scraped. Alerts about nodes, pods and autoscalers cannot fire until it is back.'
            escalation: on-call (answers within 15 min)
            runbook_url: https://runbooks.example.com/shop/KubeStateMetricsAbsent
            summary: "This region's Kubernetes metrics are missing"
            threshold: the metric is absent (R-AL-21)
        - alert: NodeZonesUnknown
          expr: 'absent(kube_node_labels{label_topology_kubernetes_io_zone=~".+"})'
          for: '10m'
          labels:
            component: kubernetes
            region: eu-central-1
            severity: warning
            system: shop
            team: shop-team
          annotations:
            description: 'The loss of a zone cannot be detected. Start kube-state-metrics with --metric-labels-allowlist=nodes=[topology.kubernetes.io/zone].'
            runbook_url: https://runbooks.example.com/shop/NodeZonesUnknown
            summary: kube-state-metrics does not report the zones of the nodes
            threshold: the metric is absent (R-AL-21)
        - alert: NodeNotReady
          expr: 'max by (node) (kube_node_status_condition{condition="Ready",status="true"}) == 0'
          for: '5m'
          labels:
            component: kubernetes
            region: eu-central-1
            severity: warning
            system: shop
            team: shop-team
          annotations:
            description: '{{ $labels.node }} is not ready or is unreachable. Its pods move when their toleration expires. A lost node has the status `unknown`, not `false` (R-AL-22).'
            runbook_url: https://runbooks.example.com/shop/NodeNotReady
            summary: A node is not ready
            threshold: a node that restarts is back within 5 min
        - alert: ZoneLost
          expr: |-
            (sum(
              max by (node) (kube_node_status_condition{condition="Ready",status="true"})
              * on (node)
              max by (node) (kube_node_labels{label_topology_kubernetes_io_zone="eu-central-1a"})
            ) or vector(0)) == 0
            unless on ()
            absent(kube_node_labels{label_topology_kubernetes_io_zone=~".+"})
          for: '1m'
          labels:
            component: kubernetes
            region: eu-central-1
            severity: critical
            system: shop
            team: shop-team
            zone: eu-central-1a
          annotations:
            description: The whole zone is lost or has no nodes left. The other zones carry the load. The loss of a second zone is not covered.
            escalation: on-call (answers within 15 min)
            runbook_url: https://runbooks.example.com/shop/ZoneLost
            summary: Zone eu-central-1a has no ready node
            threshold: at least one node is ready in each declared zone
        - alert: ZoneLost
          expr: |-
            (sum(
              max by (node) (kube_node_status_condition{condition="Ready",status="true"})
              * on (node)
              max by (node) (kube_node_labels{label_topology_kubernetes_io_zone="eu-central-1b"})
            ) or vector(0)) == 0
            unless on ()
            absent(kube_node_labels{label_topology_kubernetes_io_zone=~".+"})
          for: '1m'
          labels:
            component: kubernetes
            region: eu-central-1
            severity: critical
            system: shop
            team: shop-team
            zone: eu-central-1b
          annotations:
            description: The whole zone is lost or has no nodes left. The other zones carry the load. The loss of a second zone is not covered.
            escalation: on-call (answers within 15 min)
            runbook_url: https://runbooks.example.com/shop/ZoneLost
            summary: Zone eu-central-1b has no ready node
            threshold: at least one node is ready in each declared zone
        - alert: ZoneLost
          expr: |-
            (sum(
              max by (node) (kube_node_status_condition{condition="Ready",status="true"})
              * on (node)
              max by (node) (kube_node_labels{label_topology_kubernetes_io_zone="eu-central-1c"})
            ) or vector(0)) == 0
            unless on ()
            absent(kube_node_labels{label_topology_kubernetes_io_zone=~".+"})
          for: '1m'
          labels:
            component: kubernetes
            region: eu-central-1
            severity: critical
            system: shop
            team: shop-team
            zone: eu-central-1c
          annotations:
            description: The whole zone is lost or has no nodes left. The other zones carry the load. The loss of a second zone is not covered.
            escalation: on-call (answers within 15 min)
            runbook_url: https://runbooks.example.com/shop/ZoneLost
            summary: Zone eu-central-1c has no ready node
            threshold: at least one node is ready in each declared zone
        - alert: PodsUnschedulable
          expr: 'sum(max by (pod) (kube_pod_status_unschedulable{namespace="shop"})) > 0'
          for: '5m'
          labels:
            component: kubernetes
            region: eu-central-1
            severity: warning
            system: shop
            team: shop-team
          annotations:
            description: 'No node has enough capacity or satisfies the spread constraints and volumes of the pods. After the loss of a zone, these pods are the missing capacity.'
            runbook_url: https://runbooks.example.com/shop/PodsUnschedulable
            summary: Pods cannot be scheduled
            threshold: none
        - alert: PodNotReady
          expr: |-
            max by (namespace, pod) (kube_pod_status_ready{namespace="shop",condition="false"}) == 1
            and on (namespace, pod)
            max by (namespace, pod) (kube_pod_status_phase{namespace="shop",phase="Running"}) == 1
          for: '10m'
          labels:
            component: kubernetes
            region: eu-central-1
            severity: warning
            system: shop
            team: shop-team
          annotations:
            description: '{{ $labels.pod }} receives no traffic. This alert ignores the finished pods of jobs (R-AL-07).'
            runbook_url: https://runbooks.example.com/shop/PodNotReady
            summary: A running pod is not ready
            threshold: a start takes less than 10 min
        - alert: ContainerRestartLoop
          expr: 'max by (namespace, pod, container) (increase(kube_pod_container_status_restarts_total{namespace="shop"}[30m])) > 3'
          for: '5m'
          labels:
            component: kubernetes
            region: eu-central-1
            severity: warning
            system: shop
            team: shop-team
          annotations:
            description: '{{ $labels.container }} in {{ $labels.pod }} crashes, runs out of memory or fails its liveness probe. Read its last log with kubectl logs --previous.'
            runbook_url: https://runbooks.example.com/shop/ContainerRestartLoop
            summary: A container restarts again and again
            threshold: more than 3 restarts in 30 min
        - alert: StatefulSetReplicasMissing
          expr: |-
            max by (namespace, statefulset) (kube_statefulset_replicas{namespace="shop"})
            -
            max by (namespace, statefulset) (kube_statefulset_status_replicas_ready{namespace="shop"})
            > 0
          for: '10m'
          labels:
            component: kubernetes
            region: eu-central-1
            severity: warning
            system: shop
            team: shop-team
          annotations:
            description: '{{ $labels.statefulset }} is missing a pod. The pod is a member or node of a data store, and is bound to its volume and zone.'
            runbook_url: https://runbooks.example.com/shop/StatefulSetReplicasMissing
            summary: A StatefulSet has too few ready pods
            threshold: a start takes less than 10 min
        - alert: DisruptionBudgetExhausted
          expr: |-
            max by (namespace, poddisruptionbudget) (kube_poddisruptionbudget_status_pod_disruptions_allowed{namespace="shop"}) == 0
            and on (namespace, poddisruptionbudget)
            max by (namespace, poddisruptionbudget) (kube_poddisruptionbudget_status_current_healthy{namespace="shop"})
            <
            max by (namespace, poddisruptionbudget) (kube_poddisruptionbudget_status_expected_pods{namespace="shop"})
          for: '15m'
          labels:
            component: kubernetes
            region: eu-central-1
            severity: warning
            system: shop
            team: shop-team
          annotations:
            description: '{{ $labels.poddisruptionbudget }} blocks node drains indefinitely. One of its pods is already missing.'
            runbook_url: https://runbooks.example.com/shop/DisruptionBudgetExhausted
            summary: A PodDisruptionBudget allows no evictions
            threshold: a drained pod is back within 15 min
        - alert: AutoscalerAtMaximum
          expr: |-
            max by (namespace, horizontalpodautoscaler) (kube_horizontalpodautoscaler_status_desired_replicas{namespace="shop"})
            >=
            max by (namespace, horizontalpodautoscaler) (kube_horizontalpodautoscaler_spec_max_replicas{namespace="shop"})
            unless
            max by (namespace, horizontalpodautoscaler) (kube_horizontalpodautoscaler_spec_min_replicas{namespace="shop"})
            ==
            max by (namespace, horizontalpodautoscaler) (kube_horizontalpodautoscaler_spec_max_replicas{namespace="shop"})
          for: '15m'
          labels:
            component: kubernetes
            region: eu-central-1
            severity: warning
            system: shop
            team: shop-team
          annotations:
            description: '{{ $labels.horizontalpodautoscaler }} cannot add pods if the load rises further (X-K8-6).'
            runbook_url: https://runbooks.example.com/shop/AutoscalerAtMaximum
            summary: An autoscaler has reached its maximum
            threshold: 'services.*.replicas.max'
        - alert: AutoscalerBlind
          expr: 'max by (namespace, horizontalpodautoscaler) (kube_horizontalpodautoscaler_status_condition{namespace="shop",condition="ScalingActive",status="false"}) == 1'
          for: '10m'
          labels:
            component: kubernetes
            region: eu-central-1
            severity: warning
            system: shop
            team: shop-team
          annotations:
            description: '{{ $labels.horizontalpodautoscaler }} is not scaling. The metrics server is missing, or the pods have no resource requests.'
            runbook_url: https://runbooks.example.com/shop/AutoscalerBlind
            summary: An autoscaler gets no metrics
            threshold: ScalingActive is true
        - alert: JobOverdue
          expr: |-
            time() - (
              max by (namespace, cronjob) (kube_cronjob_status_last_successful_time{namespace="shop",cronjob="nightly"})
              or
              max by (namespace, cronjob) (kube_cronjob_created{namespace="shop",cronjob="nightly"})
            ) > 89100
            or absent(kube_cronjob_created{namespace="shop",cronjob="nightly"})
          for: '5m'
          labels:
            component: job
            region: eu-central-1
            service: nightly
            severity: warning
            system: shop
            team: shop-team
          annotations:
            description: 'Its runs fail, exceed their deadline or do not start, or the CronJob is gone. After a failover, it fires until the first run in this region.'
            runbook_url: https://runbooks.example.com/shop/JobOverdue
            summary: The job nightly has not succeeded for 24 h 45 min
            threshold: '24 h between two runs + the deadline of 45 min'
    - name: kubernetes-services
      interval: '30s'
      rules:
        - alert: ServiceDown
          expr: |-
            label_replace(
              max by (namespace, deployment) (kube_deployment_status_replicas_available{namespace="shop",deployment=~"api|storefront|worker"}) < 1
              or absent(kube_deployment_status_replicas_available{namespace="shop",deployment="api"})
              or absent(kube_deployment_status_replicas_available{namespace="shop",deployment="storefront"})
              or absent(kube_deployment_status_replicas_available{namespace="shop",deployment="worker"}),
              "service", "$1", "deployment", "(.+)"
            )
          for: '1m'
          labels:
            batch_a848948c: ''
            component: service
            region: eu-central-1
            severity: critical
            system: shop
            team: shop-team
          annotations:
            description: 'No pod is available, the Deployment was deleted, or its metrics are missing (KubeStateMetricsAbsent then fires too).'
            escalation: on-call (answers within 15 min)
            runbook_url: https://runbooks.example.com/shop/ServiceDown
            summary: '{{ $labels.service }} has no available pod'
            threshold: at least one pod is available
    - name: kubernetes-2-replicas
      interval: '30s'
      rules:
        - alert: ServiceReplicasMissing
          expr: |-
            label_replace(
              max by (namespace, deployment) (kube_deployment_status_replicas_available{namespace="shop",deployment=~"worker"}) < 2,
              "service", "$1", "deployment", "(.+)"
            )
          for: '10m'
          labels:
            batch_d561eba6: ''
            component: service
            region: eu-central-1
            severity: warning
            system: shop
            team: shop-team
          annotations:
            description: 'The service is up, but no longer tolerates the loss of a node or zone as declared.'
            runbook_url: https://runbooks.example.com/shop/ServiceReplicasMissing
            summary: '{{ $labels.service }} has fewer pods than declared'
            threshold: 'services.{{ $labels.service }}.replicas: 2 in this region'
    - name: kubernetes-3-replicas
      interval: '30s'
      rules:
        - alert: ServiceReplicasMissing
          expr: |-
            label_replace(
              max by (namespace, deployment) (kube_deployment_status_replicas_available{namespace="shop",deployment=~"api|storefront"}) < 3,
              "service", "$1", "deployment", "(.+)"
            )
          for: '10m'
          labels:
            batch_43595eaa: ''
            component: service
            region: eu-central-1
            severity: warning
            system: shop
            team: shop-team
          annotations:
            description: 'The service is up, but no longer tolerates the loss of a node or zone as declared.'
            runbook_url: https://runbooks.example.com/shop/ServiceReplicasMissing
            summary: '{{ $labels.service }} has fewer pods than declared'
            threshold: 'services.{{ $labels.service }}.replicas: 3 in this region'
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: shop-providers
  namespace: shop
  labels:
    hagen.dev/after-jobs: 'true'
    app.kubernetes.io/name: shop
    app.kubernetes.io/component: monitoring
    app.kubernetes.io/part-of: shop
    app.kubernetes.io/managed-by: hagen
  annotations:
    argocd.argoproj.io/sync-options: PruneLast=true
    argocd.argoproj.io/sync-wave: '2'
spec:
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
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: shop-dns
  namespace: shop
  labels:
    hagen.dev/after-jobs: 'true'
    app.kubernetes.io/name: shop
    app.kubernetes.io/component: monitoring
    app.kubernetes.io/part-of: shop
    app.kubernetes.io/managed-by: hagen
  annotations:
    argocd.argoproj.io/sync-options: PruneLast=true
    argocd.argoproj.io/sync-wave: '2'
spec:
  groups:
    - name: dns
      interval: '30s'
      rules:
        - alert: PublicEndpointDown
          expr: |-
            max by (host) (probe_success{region="eu-central-1",host="shop.example.com",probe="public"}) == 0
            or
            absent(probe_success{region="eu-central-1",host="shop.example.com",probe="public"})
          for: '1m'
          labels:
            component: edge
            region: eu-central-1
            severity: critical
            system: shop
            team: shop-team
          annotations:
            description: 'The probe uses the public name, as clients do. DNS, the certificate, the load balancer or a backend has failed, or blackbox_exporter is down.'
            escalation: on-call (answers within 15 min)
            runbook_url: https://runbooks.example.com/shop/PublicEndpointDown
            summary: shop.example.com does not answer
            threshold: every probe failed for a minute
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: shop-certificates
  namespace: shop
  labels:
    hagen.dev/after-jobs: 'true'
    app.kubernetes.io/name: shop
    app.kubernetes.io/component: monitoring
    app.kubernetes.io/part-of: shop
    app.kubernetes.io/managed-by: hagen
  annotations:
    argocd.argoproj.io/sync-options: PruneLast=true
    argocd.argoproj.io/sync-wave: '2'
spec:
  groups:
    - name: certificates
      interval: '30s'
      rules:
        - alert: CertificateExpiresSoon
          expr: 'min by (host) (probe_ssl_earliest_cert_expiry{region="eu-central-1",host="shop.example.com",probe="public"}) - time() < 1814400'
          for: '15m'
          labels:
            component: edge
            probe: public
            region: eu-central-1
            severity: warning
            system: shop
            team: shop-team
          annotations:
            description: 'The renewal has failed. After the certificate expires, the handshake fails and this metric disappears. PublicEndpointDown or RegionEndpointDown then fires instead.'
            runbook_url: https://runbooks.example.com/shop/CertificateExpiresSoon
            summary: The certificate of shop.example.com expires soon
            threshold: '21 days: an ACME certificate is renewed 30 days before it expires (R-AL-11)'
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: shop-monitoring
  namespace: shop
  labels:
    hagen.dev/after-jobs: 'true'
    app.kubernetes.io/name: shop
    app.kubernetes.io/component: monitoring
    app.kubernetes.io/part-of: shop
    app.kubernetes.io/managed-by: hagen
  annotations:
    argocd.argoproj.io/sync-options: PruneLast=true
    argocd.argoproj.io/sync-wave: '2'
spec:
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
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: shop-dead-man
  namespace: shop
  labels:
    hagen.dev/after-jobs: 'true'
    app.kubernetes.io/name: shop
    app.kubernetes.io/component: monitoring
    app.kubernetes.io/part-of: shop
    app.kubernetes.io/managed-by: hagen
  annotations:
    argocd.argoproj.io/sync-options: PruneLast=true
    argocd.argoproj.io/sync-wave: '2'
spec:
  groups:
    - name: dead-man
      interval: '30s'
      rules:
        - alert: Watchdog
          expr: vector(1)
          for: '0s'
          labels:
            component: monitoring
            region: eu-central-1
            severity: info
            system: shop
            team: shop-team
          annotations:
            description: 'This alert shows that Prometheus, Alertmanager and the network work. An external monitor raises the alarm when it stops arriving (R-AL-12).'
            runbook_url: https://runbooks.example.com/shop/Watchdog
            summary: "The dead-man's switch: it always fires"
            threshold: it always fires; an external monitor reports its absence
---
apiVersion: monitoring.coreos.com/v1alpha1
kind: ScrapeConfig
metadata:
  name: shop-probe-public-shop-example-com
  namespace: shop
  labels:
    hagen.dev/after-jobs: 'true'
    app.kubernetes.io/name: shop
    app.kubernetes.io/component: monitoring
    app.kubernetes.io/part-of: shop
    app.kubernetes.io/managed-by: hagen
  annotations:
    argocd.argoproj.io/sync-options: PruneLast=true
    argocd.argoproj.io/sync-wave: '2'
spec:
  scrapeInterval: '30s'
  metricsPath: /probe
  params:
    module:
      - http_2xx
    target:
      - https://shop.example.com/ready
  staticConfigs:
    - targets:
        - blackbox.monitoring:9115
      labels:
        host: shop.example.com
        instance: https://shop.example.com/ready
        probe: public
        region: eu-central-1
  relabelings:
    - action: replace
      targetLabel: job
      replacement: probe-public-shop-example-com
---
apiVersion: monitoring.coreos.com/v1alpha1
kind: ScrapeConfig
metadata:
  name: shop-cloudwatch
  namespace: shop
  labels:
    hagen.dev/after-jobs: 'true'
    app.kubernetes.io/name: shop
    app.kubernetes.io/component: monitoring
    app.kubernetes.io/part-of: shop
    app.kubernetes.io/managed-by: hagen
  annotations:
    argocd.argoproj.io/sync-options: PruneLast=true
    argocd.argoproj.io/sync-wave: '2'
spec:
  scrapeInterval: '30s'
  metricsPath: /metrics
  staticConfigs:
    - targets:
        - cloudwatch-exporter.monitoring:9106
      labels:
        region: eu-central-1
  relabelings:
    - action: replace
      targetLabel: job
      replacement: cloudwatch
