apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: apps, namespace: argocd}
spec:
  destination: {name: in-cluster, namespace: shop}
  source:
    repoURL: https://@ADDRESS@
    chart: apps
    targetRevision: 1.0.0
    helm: {valuesObject: {repository: "https://@ADDRESS@"}}
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: umbrella, namespace: argocd}
spec:
  destination: {name: in-cluster, namespace: shop}
  source: {repoURL: "https://git.example.com/shop", path: umbrella}
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: inflated, namespace: argocd}
spec:
  destination: {name: in-cluster, namespace: shop}
  source: {repoURL: "https://git.example.com/shop", path: inflated}
