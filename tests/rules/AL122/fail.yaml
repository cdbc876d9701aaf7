groups:
  - name: web
    rules:
      - alert: NotAggregated
        expr: rate(requests_total{code=~"5.."}[5m]) / rate(requests_total[5m]) > 0.05  # expect: AL122
      - alert: SumKeepsTheCode
        expr: sum by (code) (rate(requests_total{code=~"5.."}[5m])) / sum by (code) (rate(requests_total[5m])) > 0.05  # expect: AL122
      - alert: AsPercentage
        expr: 100 * sum without (pod) (rate(requests_total{code=~"5.."}[5m])) / sum without (pod) (rate(requests_total[5m])) > 5  # expect: AL122
      - record: job:workers_busy:ratio
        expr: workers{job="web", state="busy"} / workers{job="web"}  # expect: AL122
