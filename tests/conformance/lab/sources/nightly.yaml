# A client of bitnami.yaml that the blueprint does not know. It begins its transaction as Go's driver lib/pq does.
apiVersion: batch/v1
kind: CronJob
metadata: {name: nightly, namespace: recover}
spec:
  schedule: 0 3 29 2 *
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        spec:
          restartPolicy: Never
          securityContext: {runAsUser: 1000, runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
          containers:
            - name: nightly
              image: registry.example.com/recover/shop:1.0.0
              command: [/opt/lab/shop, '--command=BEGIN READ WRITE; INSERT INTO nightly SELECT generate_series(1, 20); COMMIT']
              securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
              env:
                - {name: DB_HOST, value: orders-postgresql}
                - {name: DB_PORT, value: "5432"}
                - {name: DB_NAME, value: orders}
                - {name: DB_USER, value: clerk}
                - name: DB_PASSWORD
                  valueFrom:
                    secretKeyRef: {name: orders-postgresql, key: password}
              resources:
                requests: {cpu: 10m, memory: 64Mi}
