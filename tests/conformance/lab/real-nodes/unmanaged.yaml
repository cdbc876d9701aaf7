# A database and two clients, before hagen manages them. The Service's port differs from the pod's, which a NetworkPolicy must follow.
apiVersion: v1
kind: Secret
metadata: {name: db}
stringData: {password: of-the-owner}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: db
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      securityContext: {fsGroup: 999}
      containers:
        - name: postgres
          image: registry.example.com/postgres:17
          ports: [{name: postgres, containerPort: 5432}]
          env:
            - {name: PGDATA, value: /var/lib/postgresql/data/pgdata}
            - {name: POSTGRES_USER, value: orders}
            - {name: POSTGRES_DATABASE, value: orders}
            - {name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}
          readinessProbe: {tcpSocket: {port: postgres}}
          volumeMounts: [{name: data, mountPath: /var/lib/postgresql/data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 2Gi}}
---
apiVersion: v1
kind: Service
metadata: {name: db}
spec:
  selector: {app: db}
  ports: [{name: postgres, port: 5433, targetPort: postgres}]
---
apiVersion: v1
kind: List
items:
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: api}
    spec:
      selector: {matchLabels: {app: api}}
      template:
        metadata: {labels: {app: api}}
        spec: &pod
          containers:
            - name: application
              image: registry.example.com/application:1.0
              ports: [{name: http, containerPort: 8080}]
              env:
                - {name: MAIN_HOST, value: db}
                - {name: MAIN_PORT, value: "5433"}
                - {name: MAIN_DATABASE, value: orders}
                - {name: MAIN_USER, value: orders}
                - {name: MAIN_PASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}
              readinessProbe: {httpGet: {path: /, port: http}}
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: worker}
    spec:
      selector: {matchLabels: {app: worker}}
      template:
        metadata: {labels: {app: worker}}
        spec: *pod
