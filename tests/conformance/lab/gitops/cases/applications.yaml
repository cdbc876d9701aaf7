# Applications and ApplicationSets of Argo CD.
a directory is flat, and the destination fills only missing namespaces:
  files:
    cluster/app.yaml: &app !Application {source: {repoURL: &own "https://SERVER/team/own.git", path: app}}
    app/other.yml: !Map {namespace: other}
    app/map.json: '{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "json"}}'
    app/notes.txt: notes
    app/below/map.yaml: !Map below
  objects: {shop/app, other/app, shop/json}

recurse reads subdirectories:
  files:
    cluster/app.yaml: !Application {source: {repoURL: *own, path: app, directory: {recurse: true}}}
    app/a/b/map.yaml: !Map below
  objects: {shop/app, shop/below}

exclude wins over include, and a star also matches a slash:
  files:
    cluster/app.yaml: !Application
      source: {repoURL: *own, path: app, directory: {recurse: true, include: "{*.yml,prod/*}", exclude: "prod/old*"}}
    app/a/map.yml: !Map by-extension
    app/prod/a/map.yaml: !Map by-directory
    app/prod/old/map.yaml: !Map excluded
  objects: {shop/by-extension, shop/by-directory}

sources replaces source, and the last source wins:
  files:
    cluster/app.yaml: !Application
      source: {repoURL: *own, path: unused}
      sources: [{repoURL: *own, path: first}, {repoURL: *own, path: app}]
    unused/map.yaml: !Map unused
    first/all.yaml: [!Map {from: first}, !Map first]
    app/map.yaml: !Map {from: last}
  objects: {shop/app: {from: last}, shop/first: null}

the explicit type comes first, then Kustomize:
  files:
    cluster/app.yaml:
      - !Application {name: detected, source: {repoURL: *own, path: chart}}
      - !Application {name: explicit, source: {repoURL: *own, path: chart, helm: {releaseName: helm}}}
    chart/kustomization.yaml: {resources: [plain.yaml]}
    chart/plain.yaml: !Map kustomize
  objects: {shop/kustomize, shop/helm}

later values win, and valuesObject replaces values:
  files:
    chart/values.yaml: {data: {a: chart, b: chart}}
    chart/prod.yaml: {data: {b: first, c: first}}
    values/prod.yaml: {data: {c: second, d: second}}
    cluster/app.yaml: !Application
      sources:
        - repoURL: *own
          path: chart
          helm:
            valueFiles: [prod.yaml, $config/values/prod.yaml]
            values: "data: {unused: text}"
            valuesObject: {data: {d: object, e: object}}
            parameters: [{name: data.e, value: "one,two"}, {name: data.f, value: "1", forceString: true}]
        - {repoURL: *own, ref: config}
  objects: {shop/app: {a: chart, b: first, c: second, d: object, e: "one,two", f: "1"}}

values may be a text, and a values file may be optional:
  files:
    values/prod.yaml: {data: {a: file, b: file}}
    cluster/app.yaml: !Application
      source:
        repoURL: *own
        path: chart
        helm: {values: "data: {b: text}", valueFiles: [absent.yaml, ../values/prod.yaml], ignoreMissingValueFiles: true}
  objects: {shop/app: {a: file, b: text}}

values of another repository are not taken from this one:
  files:
    cluster/app.yaml: *app
    values/prod.yaml: {data: {a: wrong}}
    app/map.yaml: !Application
      name: child
      sources:
        - {repoURL: *own, path: chart, helm: {valueFiles: [$config/values/prod.yaml]}}
        - {repoURL: "https://SERVER/team/other.git", ref: config}
  objects: {}
  gaps: [repository app/map.yaml]

the kustomize block edits the Kustomization:
  files:
    cluster/app.yaml: !Application
      source:
        repoURL: *own
        path: app
        kustomize:
          namespace: edited
          namePrefix: eu-
          nameSuffix: -blue
          components: [../component]
          patches: [{target: {name: app}, patch: "- {op: add, path: /data, value: {a: patched}}"}]
          images: ["web=mirror/web:2.0.0", "proxy:3.0.0"]
          replicas: [{name: web, count: 7}]
          commonLabels: {team: sales}
          commonAnnotations: {owner: ada}
    app/kustomization.yaml: {namespace: own, namePrefix: own-, resources: [map.yaml, web.yaml]}
    app/web.yaml: !Deployment web
    component/kustomization.yaml: {apiVersion: kustomize.config.k8s.io/v1alpha1, kind: Component, resources: [map.yaml]}
    component/map.yaml: !Map added
  objects: {edited/eu-app-blue: {a: patched}, edited/eu-added-blue: null}
  runs:
    check --build --files cluster --entry cluster --policy ../objects.rego:
      prints: ['"mirror/web:2.0.0"', '"proxy:3.0.0"', '"replicas":7', '"matchLabels":{"app":"web","team":"sales"}', '"owner":"ada"']

a list generator fills templates of either syntax:
  files:
    cluster/sets.yaml:
      - !ApplicationSet
        generators: &list [{list: {elements: [{team: a}, {team: b}]}}]
        template: &template
          metadata: {name: "{{team}}"}
          spec: {source: {repoURL: *own, path: app}, destination: {name: in-cluster, namespace: "{{ team }}"}}
      - !ApplicationSet
        name: go
        goTemplate: true
        generators: [{list: {elements: [{team: {name: c}}]}}, {list: {elements: [{team: {name: d}}]}}]
        template:
          metadata: {name: "{{.team.name}}"}
          spec: {source: {repoURL: *own, path: app}, destination: {name: in-cluster, namespace: "{{ .team.name }}"}}
  objects: {a/app, b/app, c/app, d/app}

a git generator skips excluded and hidden directories:
  files:
    cluster/sets.yaml:
      - !ApplicationSet
        generators: &git [{git: {repoURL: *own, directories: [{path: teams/old, exclude: true}, {path: teams/*}]}}]
        template:
          metadata: {name: "{{path.basename}}"}
          spec: {source: {repoURL: *own, path: "{{path}}"}, destination: {name: in-cluster, namespace: "{{path[0]}}-{{path.basename}}"}}
      - !ApplicationSet
        name: go
        goTemplate: true
        generators: *git
        template:
          metadata: {name: "go-{{.path.basename}}"}
          spec: {source: {repoURL: *own, path: "{{.path.path}}"}, destination: {name: in-cluster, namespace: "{{.path.basenameNormalized}}"}}
    teams/a/map.yaml: !Map app
    teams/a/below/map.yaml: !Map below
    teams/old/map.yaml: !Map old
    teams/.hidden/map.yaml: !Map hidden
    teams/file.yaml: !Map file
  objects: {teams-a/app, a/app}

other generators, functions and templatePatch are gaps:
  files:
    cluster/clusters.yaml: !ApplicationSet {name: clusters, generators: [{clusters: {}}], template: *template}
    cluster/files.yaml: !ApplicationSet {name: files, generators: [{git: {repoURL: *own, files: [{path: "*.json"}]}}], template: *template}
    cluster/patch.yaml: !ApplicationSet {name: patch, generators: *list, template: *template, templatePatch: "spec: {}"}
    cluster/function.yaml: !ApplicationSet
      goTemplate: true
      generators: *list
      template:
        metadata: {name: "{{ .team }}"}
        spec: {source: {repoURL: *own, path: app}, destination: {name: in-cluster, namespace: "{{ .team | lower }}"}}
  objects: {}
  gaps: [generator cluster/clusters.yaml, generator cluster/files.yaml, generator cluster/patch.yaml, generator cluster/function.yaml]

the selector of a generator is not ignored:
  files:
    cluster/set.yaml: !ApplicationSet
      generators: [{list: {elements: [{team: a}, {team: b}]}, selector: {matchLabels: {team: a}}}]
      template: *template
  objects: {}
  gaps: [generator cluster/set.yaml]

a plugin counts as Kustomize only if the repository defines it as nothing more:
  files:
    argocd/values.yaml:
      configs:
        cmp:
          plugins:
            plain: {generate: &build {command: [sh, -c], args: [kustomize build --enable-helm]}}
            piped: {generate: {command: [sh, -c], args: ["kustomize build | envsubst"]}}
            prepared: {init: {command: [touch, PARENT/repo/ran]}, generate: *build}
    argocd/plugin.yaml:
      {apiVersion: argoproj.io/v1alpha1, kind: ConfigManagementPlugin, metadata: {name: file}, spec: {generate: {command: [kustomize, build, .]}}}
    app/kustomization.yaml: {namePrefix: built-, resources: [map.yaml]}
    cluster/plain.yaml: !Application {name: plain, source: {repoURL: *own, path: app, plugin: {name: plain}}}
    cluster/file.yaml: !Application {source: {repoURL: *own, path: app, plugin: {name: file}}, destination: {name: in-cluster, namespace: blog}}
    cluster/piped.yaml: !Application {name: piped, source: {repoURL: *own, path: app, plugin: {name: piped}}}
    cluster/prepared.yaml: !Application {name: prepared, source: {repoURL: *own, path: app, plugin: {name: prepared}}}
    cluster/undefined.yaml: !Application {name: undefined, source: {repoURL: *own, path: app, plugin: {name: undefined}}}
  objects: {shop/built-app, blog/built-app}
  gaps: [generator cluster/piped.yaml, generator cluster/prepared.yaml, generator cluster/undefined.yaml]
  runs:
    assess --build --from cluster --verbose: {prints: [argocd/values.yaml, argocd/plugin.yaml]}
