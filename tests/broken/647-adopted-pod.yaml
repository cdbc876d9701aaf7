apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: broken}
regions:
  home: {role: primary, zones: [a, b, c]}
platform: {sharedNamespace: true}
services:
  web:
    image: example.com/web:1
    selector: {app: web}
    toleration: 30s  # expect: BP647
    adopted:
      pod:
        tolerations: [{key: apps, operator: Exists}]
        nodeSelecter: {pool: apps}  # expect: BP640
