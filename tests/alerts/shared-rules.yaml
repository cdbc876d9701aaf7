# Services that share their rules, with names that are prefixes of each other. shared-rules.promtool tests what it renders.
apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
objectives: {availability: 99%}
regions:
  home: {role: primary, zones: [zone-a, zone-b, zone-c]}
services:
  api:
    image: registry.example.com/x/x:1@sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb6
    port: 8080
    metrics: {requests: http_requests_total}
  api-v2:
    image: registry.example.com/x/x:1@sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb6
    port: 8080
    metrics: {requests: http_requests_total}
  api-idle:
    image: registry.example.com/x/x:1@sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb6
    port: 8080
    metrics: {requests: http_requests_total}
  api-gone:
    image: registry.example.com/x/x:1@sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb6
    port: 8080
    metrics: {requests: http_requests_total}
  api-pay:
    image: registry.example.com/x/x:1@sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb6
    port: 8080
    metrics: {requests: http_requests_total}
    objectives: {availability: 99.9%}
    replicas: {min: 6}
  web:
    image: registry.example.com/x/x:1@sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb6
    port: 8080
  web-gone:
    image: registry.example.com/x/x:1@sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb6
    port: 8080
edge: {mesh: {kind: istio, dataPlane: cni}}
monitoring:
  runbooks: https://runbooks.example.com
  alerts: {ServiceDown: {for: 3m, severity: warning}}
