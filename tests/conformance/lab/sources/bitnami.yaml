# The names, labels, variables and paths of a release of Bitnami's chart with `auth.username`.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: orders-postgresql
  namespace: recover
  labels: &labels {app.kubernetes.io/name: postgresql, app.kubernetes.io/instance: orders, app.kubernetes.io/component: primary}
spec:
  replicas: 1
  serviceName: orders-postgresql-hl
  selector: {matchLabels: *labels}
  template:
    metadata: {labels: *labels}
    spec:
      securityContext: {runAsUser: 1001, runAsNonRoot: true, fsGroup: 1001, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: postgresql
          image: docker.io/bitnami/postgresql:15.4.0-debian-11-r45
          command: [/opt/lab/database]
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          ports: [{name: tcp-postgresql, containerPort: 5432}]
          env:
            - {name: PGDATA, value: /bitnami/postgresql/data}
            - {name: POSTGRES_DATABASE, value: orders}
            - {name: POSTGRES_USER, value: clerk}
            - name: POSTGRES_PASSWORD
              valueFrom:
                secretKeyRef: {name: orders-postgresql, key: password}
            - name: POSTGRES_POSTGRES_PASSWORD
              valueFrom:
                secretKeyRef: {name: orders-postgresql, key: postgres-password}
          resources:
            requests: {cpu: 250m, memory: 256Mi}
          readinessProbe:
            tcpSocket: {port: tcp-postgresql}
          volumeMounts:
            - {name: data, mountPath: /bitnami/postgresql}
            - {name: empty-dir, mountPath: /tmp}
      volumes: [{name: empty-dir, emptyDir: {}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 8Gi}}
---
apiVersion: v1
kind: Service
metadata: {name: orders-postgresql, namespace: recover}
spec:
  selector: {app.kubernetes.io/name: postgresql, app.kubernetes.io/instance: orders, app.kubernetes.io/component: primary}
  ports: [{name: tcp-postgresql, port: 5432, targetPort: tcp-postgresql}]
---
apiVersion: v1
kind: Service
metadata: {name: orders-postgresql-hl, namespace: recover}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: postgresql, app.kubernetes.io/instance: orders, app.kubernetes.io/component: primary}
  ports: [{name: tcp-postgresql, port: 5432, targetPort: tcp-postgresql}]
