groups:
  - name: web
    rules:
      - alert: Alert0
        expr: web_bucket{le="0.5"} < web_bucket{le="+Inf"}
      - alert: Alert1
        expr: web_bucket{le=~"1([.]0)?"} < 1
      - alert: Alert2
        expr: (web_bucket{le="1"} or web_bucket{le="1.0"}) < 1
      - alert: Alert3
        expr: web_seconds{quantile="99"} > 1
