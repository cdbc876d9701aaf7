# The database's client. It logs in with the Secret that the operator generates.
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop, namespace: shop}
spec:
  replicas: 2
  selector:
    matchLabels: {app: shop}
  template:
    metadata:
      labels: {app: shop}
    spec:
      containers:
        - name: shop
          image: registry.example.com/shop:1.0.0
          ports: [{containerPort: 8080, name: http}]
          resources:
            requests: {cpu: 100m, memory: 64Mi}
          readinessProbe:
            httpGet: {path: /ready, port: http}
          env:
            - {name: DB_HOST, value: shop-db-rw}
            - {name: DB_PORT, value: "5432"}
            - {name: DB_DATABASE, value: shop}
            - name: DB_USER
              valueFrom:
                secretKeyRef: {name: shop-db-app, key: username}
            - name: DB_PASSWORD
              valueFrom:
                secretKeyRef: {name: shop-db-app, key: password}
---
apiVersion: v1
kind: Service
metadata: {name: shop, namespace: shop}
spec:
  selector: {app: shop}
  ports: [{name: http, port: 8080, protocol: TCP, targetPort: http}]
