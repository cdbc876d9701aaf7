# This release is known only after the chart around it has been pulled.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: nested, namespace: argocd}
spec:
  destination: {name: in-cluster, namespace: shop}
  source:
    repoURL: {{ .Values.repository }}
    chart: db
    targetRevision: 3.0.0
    helm: {valueFiles: [values-large.yaml]}
