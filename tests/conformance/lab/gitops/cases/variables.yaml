# The sources of `postBuild`. flux-repository.yaml has the forms of a variable.
later sources win, and substitute wins over all:
  files:
    cluster/app.yaml:
      - !Flux {postBuild: {substitute: {C: inline}, substituteFrom: [{kind: ConfigMap, name: z}, {kind: ConfigMap, name: a}]}}
      - !Settings {name: z, A: first, B: first, C: first}
      - !Settings {name: a, B: second, C: second}
    app/map.yaml: !Map {text: "${A} ${B} ${C} <${FROM_PROCESS}>"}
  objects: {app: {text: first second inline <>}}

a deployer waits for a ConfigMap that a deeper one generates:
  files:
    cluster/app.yaml: &app !Flux {postBuild: {substituteFrom: [{kind: ConfigMap, name: settings}]}}
    cluster/outer.yaml: !Flux {name: outer, path: ./outer}
    outer/inner.yaml: !Flux {name: inner, path: ./inner, targetNamespace: flux-system}
    inner/kustomization.yaml: {configMapGenerator: [{name: settings, literals: [A=late], options: {disableNameSuffixHash: true}}]}
    app/map.yaml: &default !Map {text: "${A:=default}"}
  objects: {app: {text: late}}

a deployer waits for one whose own source stays unread:
  files:
    cluster/app.yaml: *app
    cluster/base.yaml: !Flux {name: base, path: ./base, postBuild: {substituteFrom: [{kind: Secret, name: absent}]}}
    base/map.yaml: !Settings {A: late}
    app/map.yaml: *default
  objects: {app: {text: late}}

a ConfigMap of another namespace does not count:
  files:
    cluster/app.yaml: [*app, !Settings {namespace: other, A: wrong}]
    app/map.yaml: !Map {text: "${A}"}
  objects: {app: {text: hagen-unknown-a}, other/settings: {A: wrong}}
  gaps: [value app/map.yaml]

with an unread source, a default is an assumption:
  files:
    cluster/app.yaml: *app
    app/database.yaml: !Postgres {instances: "${INSTANCES:=2}"}
  objects: {app}
  runs:
    assess --build --from cluster --verbose: {datastores: {orders: {members: 2}}, prints: [INSTANCES]}

with an unread source, a variable without a default is unknown:
  files:
    cluster/app.yaml: *app
    app/database.yaml: !Postgres {instances: "${INSTANCES}"}
  runs:
    assess --build --from cluster --verbose: {datastores: {orders: {members: null}}, prints: [INSTANCES]}
    check --build --files cluster --entry cluster: {status: 0}
    check --build --files cluster --entry cluster --require-coverage: {status: 1, prints: [INSTANCES]}

line breaks in a value are removed, as in Flux:
  files:
    cluster/app.yaml: [*app, !Settings {A: "one\ntwo\n"}]
    app/map.yaml: *default
  objects: {app: {text: onetwo}}

a value that breaks the YAML fails the build:
  files:
    cluster/app.yaml: !Flux {postBuild: {substitute: {A: "[open"}}}
    app/map.yaml: *default
  objects: {}
  gaps: [BP596 app/map.yaml]

an encrypted value is unknown, and its default does not apply:
  files:
    cluster/app.yaml: !Flux {postBuild: {substituteFrom: [{kind: Secret, name: secret}]}}
    cluster/secret.yaml:
      apiVersion: v1
      kind: Secret
      metadata: {name: secret, namespace: flux-system}
      stringData: {A: "ENC[AES256_GCM,data:YQ==,iv:YQ==,tag:YQ==,type:str]"}
      sops: {version: 3.9.0}
    app/map.yaml: *default
  objects: {app: {text: hagen-unknown-a}}
  gaps: [value app/map.yaml]

an unread later source may replace a value:
  files:
    cluster/app.yaml:
      - !Flux {postBuild: {substituteFrom: [{kind: ConfigMap, name: settings}, {kind: Secret, name: overrides}]}}
      - !Settings {INSTANCES: "3"}
    app/database.yaml: !Postgres {instances: "${INSTANCES}"}
  runs:
    assess --build --from cluster --verbose: {datastores: {orders}, prints: [overrides]}

a path with an unknown variable is a gap and no error:
  files:
    cluster/app.yaml: *app
    app/next.yaml: !Flux {name: next, path: "./${STAGE}"}
  runs:
    check --build --files cluster --entry cluster: {status: 0, prints: [STAGE]}
