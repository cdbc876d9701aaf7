# One region under Flux 2.7 or later. Change the names, the source and the path. All three build the same directory.
# Suspending the first one holds all three, so give its name to `operations.gitops`.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: shop-prerequisites, namespace: flux-system}
spec:
  sourceRef: {kind: GitRepository, name: flux-system}
  path: ./out/eu-central-1/kubernetes
  interval: 10m
  retryInterval: 1m
  prune: true
  patches:
    - target: {labelSelector: hagen.dev/release-phase!=prerequisites}
      patch: |
        $patch: delete
        apiVersion: any
        kind: any
        metadata: {name: any}
    # An object that no job needs any more moves to the last Kustomization. It must not be deleted on the way.
    - target: {labelSelector: '!hagen.dev/next-release'}
      patch: |
        apiVersion: any
        kind: any
        metadata: {name: any, annotations: {kustomize.toolkit.fluxcd.io/prune: disabled}}
  wait: true
  timeout: 15m
  # Half of the pods are enough, so that a lost member stops no release.
  healthCheckExprs:
    - apiVersion: postgresql.cnpg.io/v1
      kind: Cluster
      current: 2 * status.?readyInstances.orValue(0) >= spec.instances
    - apiVersion: apps/v1
      kind: Deployment
      current: 2 * status.?readyReplicas.orValue(0) >= spec.replicas
    # Each node of Redis is a StatefulSet. Flux waits for the Job that joins them instead.
    - apiVersion: apps/v1
      kind: StatefulSet
      current: metadata.labels['app.kubernetes.io/component'] == 'cache' || 2 * status.?readyReplicas.orValue(0) >= spec.replicas
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: shop-jobs, namespace: flux-system}
spec:
  sourceRef: {kind: GitRepository, name: flux-system}
  path: ./out/eu-central-1/kubernetes
  interval: 10m
  retryInterval: 1m
  prune: true
  # An entry with `readyExpr` checks nothing else, so there are two.
  dependsOn:
    - name: shop-prerequisites
    - name: shop-prerequisites
      readyExpr: '!has(dep.spec.suspend) || !dep.spec.suspend'
  patches:
    - target: {labelSelector: hagen.dev/release-phase!=jobs}
      patch: |
        $patch: delete
        apiVersion: any
        kind: any
        metadata: {name: any}
  wait: true
  # A longer job goes on, and the next try waits for it again.
  timeout: 15m
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: shop, namespace: flux-system}
spec:
  sourceRef: {kind: GitRepository, name: flux-system}
  path: ./out/eu-central-1/kubernetes
  interval: 10m
  retryInterval: 1m
  prune: true
  dependsOn:
    - name: shop-jobs
    - name: shop-prerequisites
      readyExpr: '!has(dep.spec.suspend) || !dep.spec.suspend'
  patches:
    - target: {labelSelector: hagen.dev/release-phase}
      patch: |
        $patch: delete
        apiVersion: any
        kind: any
        metadata: {name: any}
