# The client of bitnami.yaml, before hagen manages it.
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop, namespace: recover}
spec:
  replicas: 2
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}}
    spec:
      securityContext: {runAsUser: 1000}
      containers:
        - name: shop
          image: registry.example.com/recover/shop:1.0.0
          command: [/opt/lab/shop]
          securityContext: {readOnlyRootFilesystem: true}
          ports: [{name: http, containerPort: 8080}]
          env:
            - {name: DB_HOST, value: orders-postgresql}
            - {name: DB_PORT, value: "5432"}
            - {name: DB_NAME, value: orders}
            - {name: DB_USER, value: clerk}
            - name: DB_PASSWORD
              valueFrom:
                secretKeyRef: {name: orders-postgresql, key: password}
          resources:
            requests: {cpu: 100m, memory: 64Mi}
          readinessProbe:
            exec: {command: [/opt/lab/shop, --command=SELECT 1]}
---
apiVersion: v1
kind: Service
metadata: {name: shop, namespace: recover}
spec:
  selector: {app: shop}
  ports: [{name: http, port: 8080, targetPort: http}]
