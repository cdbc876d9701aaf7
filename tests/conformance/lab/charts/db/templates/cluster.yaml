apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata:
  # The name shows which version of the chart was used.
  name: {{ .Release.Name }}-{{ regexReplaceAll "[.+]" .Chart.Version "-" }}
spec:
  instances: {{ .Values.members }}
  storage:
    size: 9Gi
