# `!TAG NAME` or `!TAG {FIELD: VALUE}` stands for one of these objects. `name`, `namespace`, `labels` and `annotations` go into
# `metadata`. Any other field replaces the field under the object's last key, and null removes it.
Map: {apiVersion: v1, kind: ConfigMap, metadata: {name: app}, data: {}}
Settings: {apiVersion: v1, kind: ConfigMap, metadata: {name: settings, namespace: flux-system}, data: {}}
Secret: {apiVersion: v1, kind: Secret, metadata: {name: secret, namespace: flux-system}, stringData: {}}
Deployment:
  apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web}
  spec:
    replicas: 2
    selector: {matchLabels: {app: web}}
    template:
      metadata: {labels: {app: web}}
      spec:
        containers:
          - {name: web, image: "web:1.0.0"}
          - {name: proxy, image: "proxy:1.0.0"}
          - {name: agent, image: "agent:1.0.0"}
Postgres:
  apiVersion: postgresql.cnpg.io/v1
  kind: Cluster
  metadata: {name: orders, namespace: shop}
  spec: {instances: 3, storage: {size: 9Gi}}
Git:
  apiVersion: source.toolkit.fluxcd.io/v1
  kind: GitRepository
  metadata: {name: own, namespace: flux-system}
  spec: {interval: 1m, url: "https://SERVER/team/own.git"}
Oci:
  apiVersion: source.toolkit.fluxcd.io/v1
  kind: OCIRepository
  metadata: {name: own, namespace: flux-system}
  spec: {interval: 1m, url: "oci://SERVER/team/manifests"}
Flux:
  apiVersion: kustomize.toolkit.fluxcd.io/v1
  kind: Kustomization
  metadata: {name: app, namespace: flux-system}
  spec: {interval: 1m, prune: true, path: ./app, sourceRef: {kind: GitRepository, name: own}}
Release:
  apiVersion: helm.toolkit.fluxcd.io/v2
  kind: HelmRelease
  metadata: {name: app, namespace: flux-system}
  spec:
    interval: 1m
    targetNamespace: shop
    releaseName: app
    chart: {spec: {chart: ./chart, sourceRef: {kind: GitRepository, name: own}}}
Application:
  apiVersion: argoproj.io/v1alpha1
  kind: Application
  metadata: {name: app, namespace: argocd}
  spec: {project: default, destination: {name: in-cluster, namespace: shop}}
ApplicationSet: {apiVersion: argoproj.io/v1alpha1, kind: ApplicationSet, metadata: {name: apps, namespace: argocd}, spec: {}}
ArtifactGenerator:
  apiVersion: source.extensions.fluxcd.io/v1beta1
  kind: ArtifactGenerator
  metadata: {name: parts, namespace: flux-system}
  spec: {sources: [{alias: repo, kind: GitRepository, name: own}]}
