groups:
  - name: web
    rules:
      - alert: Summed
        expr: sum by (job) (rate(requests_total{code=~"5.."}[5m])) / sum by (job) (rate(requests_total[5m])) > 0.05
      - alert: WithoutTheCode
        expr: sum without (code) (rate(requests_total{code=~"5.."}[5m])) / sum without (code) (rate(requests_total[5m])) > 0.05
      - alert: OneLabelIsDropped
        expr: sum by (path) (rate(requests_total{code="500", path="/"}[5m])) / sum by (path) (rate(requests_total[5m])) > 0.05
      - alert: OwnMatching
        expr: rate(requests_total{code="500"}[5m]) / ignoring (code) group_right rate(requests_total[5m]) > 2
      - alert: OtherMetric
        expr: rate(errors_total{job="web"}[5m]) / rate(requests_total[5m]) > 0.05
      - alert: OtherWindow
        expr: rate(requests_total{code=~"5.."}[5m]) / rate(requests_total[1h]) > 2
      - alert: OtherTime
        expr: rate(requests_total{code=~"5.."}[5m]) / rate(requests_total[5m] offset 1d) > 2
