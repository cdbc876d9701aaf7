# kwok simulates these pods. The trial's client connects with their variables.
# The ports are written as the API server prints them, because the import of a service keeps their spelling.
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop, namespace: recover}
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
          image: registry.example.com/recover/shop:1.0.0
          ports: [{containerPort: 8080, name: http}]
          resources:
            requests: {cpu: 100m, memory: 64Mi}
          readinessProbe:
            httpGet: {path: /ready, port: http}
          env:
            - {name: DB_HOST, value: orders-db-rw}
            - {name: DB_PORT, value: "5432"}
            - {name: DB_DATABASE, value: order-book}
            - name: DB_USER
              valueFrom:
                secretKeyRef: {name: orders-db-app, key: username}
            - name: DB_PASSWORD
              valueFrom:
                secretKeyRef: {name: orders-db-app, key: password}
---
apiVersion: v1
kind: Service
metadata: {name: shop, namespace: recover}
spec:
  selector: {app: shop}
  ports: [{name: http, port: 8080, protocol: TCP, targetPort: http}]
