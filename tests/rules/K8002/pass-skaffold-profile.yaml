apiVersion: skaffold/v4beta11
kind: Config
profiles:
  - name: live
    build: {artifacts: [{image: registry.example.org/shop/web}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: web, image: registry.example.org/shop/web}]
