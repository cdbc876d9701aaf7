apiVersion: apps/v1
kind: Deployment
metadata: {name: api, namespace: shop}
spec:
  selector: {matchLabels: {app: api}}
  template:
    metadata: {labels: {app: api}}
    spec:
      containers:
        - name: api
          image: registry.example.com/shop/api:1.8.2
          ports: [{name: http, containerPort: 8080}]
          env: [{name: DB_HOST, value: db.example.com}]
          livenessProbe:
            httpGet:
              path: /readyz  # expect: K8018
              port: 8080
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop, namespace: shop}
spec:
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}}
    spec:
      containers:
        - name: shop
          image: registry.example.com/shop/shop:1.8.2
          env: [{name: DB_HOST, value: db.example.com}]
          livenessProbe:
            httpGet:
              path: /actuator/health  # expect: K8018
              port: 8080
