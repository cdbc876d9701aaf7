# One region under Argo CD 3.0 or later. Change the name, the repository and the path.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: shop
  namespace: argocd
  annotations:
    # Otherwise the defaults that the API server adds inside lists count as drift.
    argocd.argoproj.io/compare-options: ServerSideDiff=true
spec:
  project: default
  source:
    repoURL: https://git.example.com/shop.git
    targetRevision: main
    path: out/eu-central-1/kubernetes
  destination:
    server: https://kubernetes.default.svc
  syncPolicy:
    automated: {prune: true, selfHeal: true}
    syncOptions:
      - ServerSideApply=true
      # Otherwise a sync waits for every member of the jobs' stores, even if those stores have not changed.
      - ApplyOutOfSyncOnly=true
    # A CloudNativePG cluster counts as degraded while it takes a new setting. The next try skips it.
    retry:
      limit: 5
      backoff: {duration: 30s, factor: 2, maxDuration: 5m}
