{{- range .Values.backups.scheduledBackups }}
---
apiVersion: postgresql.cnpg.io/v1
kind: ScheduledBackup
metadata:
  name: {{ $.Values.fullnameOverride }}-{{ .name }}
  {{- template "namespaceAndLabels" $ }}
spec:
  cluster:
    name: {{ $.Values.fullnameOverride }}
  schedule: {{ quote .schedule }}
  immediate: true
  backupOwnerReference: self
  method: barmanObjectStore
{{- end }}
