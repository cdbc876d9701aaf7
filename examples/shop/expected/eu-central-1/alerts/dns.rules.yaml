# Public hosts and the regions behind them, in eu-central-1.
# For this region's own Prometheus. Each alert's annotation `threshold` explains how it follows from the blueprint.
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
