apiVersion: apps/v1
kind: Deployment
metadata:
  name: catalog  # expect: K8007, K8104
spec:
  replicas: 1
  selector:
    matchLabels: {app: catalog}
  template:
    metadata:
      labels: {app: catalog}
    spec:
      containers:
        - name: catalog
          image: registry.example.com/shop/catalog:latest # expect: K8002
          ports: [{name: http, containerPort: 8080}]
          env: [{name: DATABASE_URL, value: "postgres://db.example.com/catalog"}]
          livenessProbe:
            httpGet:
              path: /readyz # expect: K8018
              port: http
            timeoutSeconds: 1
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            timeoutSeconds: 2
---
apiVersion: v1
kind: Service
metadata:
  name: catalog
spec:
  selector: {app: catalog}
  ports: [{name: http, port: 80, targetPort: http}]
