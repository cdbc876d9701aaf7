apiVersion: velero.io/v1
kind: Schedule
metadata: {name: all}
spec:
  schedule: "CRON_TZ=Europe/Berlin 7 17 * * SUN,2-6/2"
