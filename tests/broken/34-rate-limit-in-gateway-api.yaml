apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: broken}
regions: {home: {role: primary, zones: [za, zb, zc]}}
edge: {gateway: {class: cilium}, namespace: kube-system}  # expect: BP666
services:
  api:
    image: registry.example.com/a/b:1.0@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
    port: 8080
    exposure: public
    route: {host: a.example.com, rateLimit: 100/s}  # expect: BP038
