# HelmReleases of a chart in the repository.
later values win:
  files:
    chart/values.yaml: {data: {a: chart, b: chart}}
    chart/prod.yaml: {data: {b: file, c: file}}
    cluster/app.yaml:
      - !Settings {values.yaml: "data: {c: first, d: first}", more: "data: {d: second, e: second}", one: target}
      - !Release
        chart: {spec: {chart: ./chart, sourceRef: &own {kind: GitRepository, name: own}, valuesFiles: [chart/values.yaml, ./chart/prod.yaml]}}
        valuesFrom:
          - {kind: ConfigMap, name: settings, valuesKey: one, targetPath: data.f}
          - {kind: ConfigMap, name: settings}
          - {kind: ConfigMap, name: settings, valuesKey: more}
        values: {data: {e: inline, f: inline}}
  objects: {shop/app: {a: chart, b: file, c: first, d: second, e: inline, f: target}}

a targetPath has the syntax and the types of --set:
  files:
    cluster/app.yaml:
      - !Settings {flag: "false", text: a}
      - !Release
        valuesFrom:
          - {kind: ConfigMap, name: settings, valuesKey: flag, targetPath: data.enabled}
          - {kind: ConfigMap, name: settings, valuesKey: text, targetPath: 'data.app\.conf'}
  objects: {shop/app: {enabled: false, app.conf: a}}

null removes a default, and a quoted value stays a string:
  files:
    chart/values.yaml: {data: {a: chart}}
    cluster/app.yaml: !Release {values: {data: {a: null, b: "no", c: "1.10"}}}
  objects: {shop/app: {b: "no", c: "1.10"}}

the default name and namespace are those of Flux:
  files:
    cluster/app.yaml:
      - !Release {name: moved, releaseName: null}
      - !Release
        name: plain
        namespace: team
        releaseName: null
        targetNamespace: null
        chart: {spec: {chart: chart, sourceRef: {kind: GitRepository, name: own, namespace: flux-system}}}
  objects: {shop/shop-moved, team/plain}

chartRef names a HelmChart:
  files:
    cluster/app.yaml:
      - !Release {chart: null, chartRef: {kind: HelmChart, name: echo}}
      - apiVersion: source.toolkit.fluxcd.io/v1
        kind: HelmChart
        metadata: {name: echo, namespace: flux-system}
        spec: {chart: ./chart, sourceRef: *own}
  objects: {shop/app}

a release waits for its values:
  files:
    cluster/release.yaml: !Release {valuesFrom: [{kind: ConfigMap, name: settings}]}
    cluster/app.yaml: !Flux {postBuild: {substitute: {A: late}}}
    app/map.yaml: !Settings {values.yaml: "data:\n  a: ${A}\n"}
  objects: {shop/app: {a: late}}

with an unread Secret, a release is rendered and is a gap:
  files:
    cluster/app.yaml: !Release {valuesFrom: [{kind: Secret, name: absent}], values: {data: {a: inline}}}
  objects: {shop/app: {a: inline}}
  gaps: [value cluster/app.yaml]

postRenderers run in order, after the values:
  files:
    chart/templates/web.yaml: !Deployment web
    cluster/app.yaml: !Release
      values: {data: {a: values, b: values}}
      postRenderers:
        - kustomize:
            patches: [{patch: "{apiVersion: v1, kind: ConfigMap, metadata: {name: app}, data: {b: first}}"}]
            images: [{name: web, newName: team/web, newTag: latest}]
        - kustomize:
            patches: [{target: {kind: ConfigMap}, patch: "- {op: copy, from: /data/b, path: /data/c}"}]
  objects: {shop/app: {a: values, b: first, c: first}}
  runs:
    check --build --files cluster --entry cluster: {prints: [K8002]}

the deployers in a chart are followed, and its tests are not deployed:
  files:
    cluster/app.yaml: !Release app
    chart/templates/next.yaml: !Flux {targetNamespace: next}
    chart/templates/test.yaml: !Map {name: test, annotations: {helm.sh/hook: test}}
  objects: {shop/app, next/app}

valuesFiles replace the defaults of the chart:
  files:
    chart/values.yaml: {data: {a: chart}}
    chart/prod.yaml: {data: {b: file}}
    cluster/app.yaml: !Release {chart: {spec: {chart: ./chart, sourceRef: *own, valuesFiles: [chart/prod.yaml]}}}
  objects: {shop/app: {b: file}}

a value with an unknown variable is a gap:
  files:
    cluster/app.yaml: !Flux {postBuild: {substituteFrom: [{kind: Secret, name: absent}]}}
    app/map.yaml: !Release {values: {data: {a: "${A}"}}}
  objects: {shop/app: {a: hagen-unknown-a}}
  gaps: [value app/map.yaml]

a number of instances that an unknown value may have chosen is unknown:
  files:
    cluster/app.yaml: !Flux {postBuild: {substituteFrom: [{kind: Secret, name: absent}]}}
    app/release.yaml: !Release {values: {replicated: "${REPLICATED}"}}
    chart/templates/database.yaml: |
      apiVersion: postgresql.cnpg.io/v1
      kind: Cluster
      metadata: {name: orders}
      spec:
        instances: {{ if .Values.replicated }}3{{ else }}1{{ end }}
        storage: {size: 9Gi}
  runs:
    assess --build --from cluster --verbose: {datastores: {orders: {members: null}}, prints: [REPLICATED]}

an unknown value that the chart does not print is a gap of the release:
  files:
    cluster/app.yaml: !Flux {postBuild: {substituteFrom: [{kind: Secret, name: absent}]}}
    app/printed.yaml: !Release {name: printed, values: {data: {a: "${TEXT}"}}}
    app/switched.yaml: !Release {name: switched, releaseName: other, values: {backup: "${BACKUP}"}}
  runs:
    assess --build --from cluster --format json:
      prints: [HelmRelease flux-system/switched, may decide which objects]
      lacks: [HelmRelease flux-system/printed]
