# What hagen cannot read.
what only adds objects is dropped, and the patches of the rest still apply:
  files:
    cluster/app.yaml: !Flux {patches: [{patch: "{apiVersion: v1, kind: Service, metadata: {name: remote}, spec: {type: NodePort}}"}]}
    app/kustomization.yaml: |
      resources:
        - map.yaml
        - http://SERVER/base.yaml  # expect: remote
      generators:
        - ksops.yaml
      helmCharts:
        - {name: absent, version: 1.0.0, repo: "https://SERVER/charts"}  # expect: missing-chart
      patches:
        - path: remote.yaml
        - path: local.yaml
    app/ksops.yaml: &plugin
      apiVersion: viaduct.ai/v1
      kind: ksops
      metadata: {name: secrets, annotations: {config.kubernetes.io/function: "exec: {path: ksops}"}}
    app/remote.yaml: !Map {name: remote, b: patched}
    app/local.yaml: !Map {a: patched}
  objects: {app: {a: patched}}
  gaps: [remote app/kustomization.yaml, generator app/kustomization.yaml, missing-chart app/kustomization.yaml]
  runs:
    check --build --files cluster --entry cluster: {status: 0}
    check --build --files cluster --entry cluster --require-coverage: {status: 1}

an overlay may patch the objects of a remote base further down:
  files:
    cluster/app.yaml: !Flux {path: ./overlay}
    overlay/kustomization.yaml: {resources: [../app], patches: [{path: both.yaml}]}
    overlay/both.yaml: [!Map {name: remote, b: patched}, !Map {a: patched}]
    app/kustomization.yaml: {resources: [map.yaml, "http://SERVER/base.yaml"]}
  objects: {app: {a: patched}}
  gaps: [remote app/kustomization.yaml]

what may change any object makes the build a gap, in which only assess and diff see the objects:
  files:
    cluster/apps.yaml:
      - !Flux app
      - !Flux {name: component, path: ./component}
      - !Flux {name: patch, path: ./patch}
      - !Flux {name: transformer, path: ./transformer}
    base/kustomization.yaml: {resources: [all.yaml]}
    base/all.yaml: [!Map raw, !Postgres raw]
    component/kustomization.yaml: {resources: [../base], components: ["http://SERVER/team/component"]}
    patch/kustomization.yaml: {resources: [../base], patches: [{path: "http://SERVER/patch.yaml"}]}
    transformer/kustomization.yaml: {resources: [../base], transformers: [plugin.yaml]}
    transformer/plugin.yaml: *plugin
  objects: {app}
  gaps: [failure component/kustomization.yaml, failure patch/kustomization.yaml, failure transformer/plugin.yaml]
  runs:
    assess --build --from cluster --verbose: {datastores: {raw}, prints: [component/kustomization.yaml, patch/kustomization.yaml]}

plugins and Jsonnet are gaps, but overrides of Argo CD are applied:
  files:
    cluster/plugin.yaml: !Application {name: plugin, source: {repoURL: &own "https://SERVER/team/own.git", path: app, plugin: {name: own}}}
    cluster/jsonnet.yaml: !Application {name: jsonnet, source: {repoURL: *own, path: jsonnet}}
    cluster/override.yaml: !Application {name: override, source: {repoURL: *own, path: chart}}
    jsonnet/main.jsonnet: "[]"
    jsonnet/map.yaml: !Map beside
    chart/.argocd-source-override.yaml: {helm: {releaseName: other}}
  objects: {shop/other}
  gaps: [generator cluster/plugin.yaml, generator cluster/jsonnet.yaml]

the reader goes on after failed builds:
  files:
    cluster/app.yaml: !Flux app
    cluster/patch.yaml: !Flux {name: patch, patches: [{target: {name: app}, patch: "- {op: remove, path: /absent}"}]}
    cluster/path.yaml: !Flux {name: path, path: ./absent}
    cluster/syntax.yaml: !Flux {name: syntax, path: ./syntax}
    cluster/release.yaml: !Release app
    syntax/broken.yaml: "kind: ["
    syntax/map.yaml: !Map beside
    chart/templates/fail.yaml: '{{ required "set a size" .Values.size }}'
  objects: {app}
  gaps: [BP596 cluster/patch.yaml, source cluster/path.yaml, BP596 syntax/broken.yaml, BP596 cluster/release.yaml]

a missing dependency makes the release a gap:
  files:
    cluster/app.yaml: !Release app
    chart/Chart.yaml:
      {apiVersion: v2, name: echo, version: 1.0.0, dependencies: [{name: absent, version: 1.0.0, repository: "https://SERVER/charts"}]}
  objects: {}
  gaps: [missing-chart chart/Chart.yaml]

an entry without workloads ends with 2 and shows its gaps:
  files:
    cluster/web.yaml: null
    cluster/app.yaml: !Flux {path: ./absent}
  runs:
    assess --build --from cluster: {status: 2, prints: [cluster/app.yaml, absent]}

an encrypted object keeps its name:
  files:
    cluster/app.yaml: !Flux app
    app/database.yaml:
      apiVersion: postgresql.cnpg.io/v1
      kind: Cluster
      metadata: {name: orders}
      spec: {instances: "ENC[AES256_GCM,data:YQ==,iv:YQ==,tag:YQ==,type:int]", storage: {size: 9Gi}}
      sops: {version: 3.9.0}
  runs:
    assess --build --from cluster --verbose: {datastores: {orders: {members: null}}, lacks: [AES256]}

a gap that may be a backup makes only that backup unknown:
  files:
    cluster/databases.yaml: [!Postgres orders, !Postgres {name: posts, namespace: blog}]
    cluster/backup.yaml: !Flux {name: backup, path: ./absent, targetNamespace: shop}
  runs:
    assess --build --from cluster: {datastores: {orders: {backups: backup (age unknown)}, posts: {backups: none found}}}
