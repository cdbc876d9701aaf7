apiVersion: source.toolkit.fluxcd.io/v1
kind: HelmRepository
metadata:
  name: example
  namespace: flux-system
spec:
  interval: 1h
  url: https://charts.example.com
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: cache
  namespace: flux-system
spec:
  interval: 10m
  releaseName: cache
  targetNamespace: shop
  chart:
    spec:
      chart: cache
      version: 1.0.0
      sourceRef: {kind: HelmRepository, name: example}
