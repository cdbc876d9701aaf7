# The External Secrets operator creates these Secrets. Name each store entry after its Secret, and each property after its key.
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: payments
  namespace: shop
  labels:
    hagen.dev/after-jobs: 'true'
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/part-of: shop
    hagen.dev/region: eu-central-1
  annotations:
    argocd.argoproj.io/sync-options: PruneLast=true
    argocd.argoproj.io/sync-wave: '2'
spec:
  refreshInterval: '1h'
  secretStoreRef:
    name: aws-secrets
    kind: ClusterSecretStore
  target:
    name: payments
    creationPolicy: Owner
    # Keep the Secret if the store is down or an entry is deleted by mistake.
    deletionPolicy: Retain
  data:
    - secretKey: api-key
      remoteRef:
        key: payments
        property: api-key
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: postgres-main
  namespace: shop
  labels:
    hagen.dev/release-phase: prerequisites
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/part-of: shop
    hagen.dev/region: eu-central-1
  annotations:
    argocd.argoproj.io/sync-options: PruneLast=true
spec:
  refreshInterval: '1h'
  secretStoreRef:
    name: aws-secrets
    kind: ClusterSecretStore
  target:
    name: postgres-main
    creationPolicy: Owner
    # Keep the Secret if the store is down or an entry is deleted by mistake.
    deletionPolicy: Retain
  data:
    - secretKey: application-password
      remoteRef:
        key: postgres-main
        property: application-password
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: redis-sessions
  namespace: shop
  labels:
    hagen.dev/after-jobs: 'true'
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/part-of: shop
    hagen.dev/region: eu-central-1
  annotations:
    argocd.argoproj.io/sync-options: PruneLast=true
    argocd.argoproj.io/sync-wave: '2'
spec:
  refreshInterval: '1h'
  secretStoreRef:
    name: aws-secrets
    kind: ClusterSecretStore
  target:
    name: redis-sessions
    creationPolicy: Owner
    # Keep the Secret if the store is down or an entry is deleted by mistake.
    deletionPolicy: Retain
  data:
    - secretKey: app-password
      remoteRef:
        key: redis-sessions
        property: app-password
