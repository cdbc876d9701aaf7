apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: broken}
objective:  # expect: BP007
  rto: 15  # expect: BP015
regions: {home: {role: primary, zones: [za, zb, zc]}}
services:
  api:
    image: registry.example.com/a/b:1.0@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
    prt: 80801  # expect: BP007 BP016
    probes:
      readiness:
        path: /health  # expect: BP007
        periodSeconds: 5 secnds  # expect: BP007 BP015
    exposur: public  # expect: BP007
    route: {path: /, host: api.example.com}
external:
  - x  # expect: BP006
