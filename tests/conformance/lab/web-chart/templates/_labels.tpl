{{- define "selector" -}}
app.kubernetes.io/name: {{ .Chart.Name }}, app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}
{{- define "labels" -}}
{{ include "selector" . }}, app.kubernetes.io/managed-by: Helm, helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end }}
