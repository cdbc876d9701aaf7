# A finding points at the line that the user can edit. K8002 reports the tag `latest`.
a field of a manifest, also with a variable:
  files:
    cluster/app.yaml: !Flux {namePrefix: eu-, commonMetadata: {labels: {a: b}}, postBuild: {substitute: {TAG: latest, NAME: api}}}
    app/web.yaml: |
      apiVersion: v1
      kind: ServiceAccount
      metadata: {name: first}
      ---
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: ${NAME}
      spec:
        selector: {matchLabels: {app: web}}
        template:
          metadata: {labels: {app: web}}
          spec:
            nodeName: node-1  # expect: K8105
            containers:
              - name: web
                image: team/web:${TAG}  # expect: K8002
  objects: {eu-app}
  runs:
    check --build --files cluster --entry cluster: {prints: [Kustomization flux-system/app]}

a patch and an image of a nested Flux Kustomization:
  files:
    cluster/parent.yaml: !Flux {name: parent, path: ./children}
    app/web.yaml: !Deployment web
    children/app.yaml: |
      apiVersion: kustomize.toolkit.fluxcd.io/v1
      kind: Kustomization
      metadata: {name: app, namespace: flux-system}
      spec:
        path: ./app
        sourceRef: {kind: GitRepository, name: own}
        images:
          - {name: web, newName: team/web, newTag: latest}  # expect: K8002
        patches:
          - target: {kind: Deployment}
            patch: |
              - {op: add, path: /spec/replicas, value: 3}
              - {op: add, path: /spec/template/spec/nodeName, value: node-1}  # expect: K8105
  objects: {app}

a value that an overlay patches into a release, and a post-renderer:
  files:
    cluster/app.yaml: !Flux app
    chart/templates/web.yaml: &template |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: {{ .Release.Name }}
      spec:
        selector: {matchLabels: {app: web}}
        template:
          metadata: {labels: {app: web}}
          spec:
            containers:
              - name: web
                image: {{ .Values.image }}
    app/kustomization.yaml: {resources: [release.yaml], patches: [{path: patch.yaml}]}
    app/release.yaml: !Release {values: {image: "team/web:1.0.0"}}
    app/patch.yaml: |
      apiVersion: helm.toolkit.fluxcd.io/v2
      kind: HelmRelease
      metadata: {name: app, namespace: flux-system}
      spec:
        values:
          image: team/web:latest  # expect: K8002
        postRenderers:
          - kustomize:
              patches:
                - target: {kind: Deployment}
                  patch: "- {op: add, path: /spec/template/spec/nodeName, value: node-1}"  # expect: K8105
  objects: {shop/app}

a value in a ConfigMap:
  files:
    chart/templates/web.yaml: *template
    cluster/app.yaml: !Release {valuesFrom: [{kind: ConfigMap, name: settings}]}
    cluster/values.yaml: |
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: settings, namespace: flux-system}
      data:
        values.yaml: |
          other: value
          image: team/web:latest  # expect: K8002
  objects: {shop/app}

a values file and a parameter of an Application:
  files:
    chart/templates/web.yaml: *template
    cluster/file.yaml: !Application
      sources:
        - {repoURL: &own "https://SERVER/team/own.git", path: chart, helm: {valueFiles: [$config/prod.yaml]}}
        - {repoURL: *own, ref: config}
    prod.yaml: |
      other: value
      image: team/web:latest  # expect: K8002
    cluster/parameter.yaml: |
      apiVersion: argoproj.io/v1alpha1
      kind: Application
      metadata: {name: parameter, namespace: argocd}
      spec:
        destination: {name: in-cluster, namespace: blog}
        source:
          repoURL: https://SERVER/team/own.git
          path: chart
          helm:
            parameters:
              - {name: image, value: "team/web:latest"}  # expect: K8002
  objects: {shop/app, blog/parameter}

a fix of assess names the patch:
  files:
    cluster/app.yaml: !Flux app
    app/kustomization.yaml: {resources: [database.yaml], patches: [{path: single.yaml}]}
    app/database.yaml: !Postgres orders
    app/single.yaml: |
      apiVersion: postgresql.cnpg.io/v1
      kind: Cluster
      metadata: {name: orders, namespace: shop}
      spec:
        instances: 1
  runs:
    assess --build --from cluster --rto 5m --rpo 5m --verbose: {prints: ["app/single.yaml:5"], lacks: [built.yaml]}
