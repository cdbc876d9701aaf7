groups:
  - name: web
    rules:
      - alert: Alert0
        expr: rate(web_bucket{le="1"}[5m]) < 1  # expect: AL119
      - alert: Alert1
        expr: gc_seconds{quantile="1"} > 1  # expect: AL119
