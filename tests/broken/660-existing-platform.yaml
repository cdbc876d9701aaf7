apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: broken}
regions:
  home:
    role: primary
    zones: [a, b, c]
    zoneLabels: false  # expect: BP662
platform:
  secrets:
    entries: {web: prod/web}  # expect: BP660
edge:
  ingress: gateway-api
  ingressClass: traefik  # expect: BP660
  gateway: {namespace: gateways}  # expect: BP667
  tls: {secret: own}  # expect: BP660
services:
  web:
    image: example.com/web:1@sha256:4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f
    port: 8080
    exposure: public
    route:
      host: example.com
      rateLimit: 10/s  # expect: BP038
      aliases:
        - example.com  # expect: BP661
        - _a.example.com  # expect: BP122
    metrics:
      enabled: false
      requests: requests_total  # expect: BP660
monitoring:
  runbooks: https://runbooks.example.org
  alertmanager: {existing: true}
operations:
  deadMan: {urlFile: /etc/heartbeat/url}  # expect: BP660
