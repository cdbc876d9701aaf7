# The script is inside the image, so hagen cannot tell what this job saves.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: db-backup
spec:
  schedule: "*/30 * * * *"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers:
            - name: backup
              image: registry.example.com/shop/backup:2.1.0
              env:
                - name: DATABASE_URL
                  valueFrom:
                    secretKeyRef: {name: db-app, key: uri}
