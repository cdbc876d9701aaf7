# The files of a repository that both Flux and hagen build. Flux also needs a Kustomization for the entry.
../entry.yaml: !Flux {name: entry, path: ./cluster}
cluster/source.yaml: !Git own

# A directory without a kustomization.yaml.
cluster/generated.yaml: !Flux {name: generated, path: ./generated, targetNamespace: generated}
generated/two.yaml: [!Map first, !Map second]
generated/a/b/deep.yml: !Map deep
generated/.hidden/map.yaml: !Map hidden
generated/list.yaml: {apiVersion: v1, kind: List, items: [!Map item]}
generated/empty.yaml: "# Nothing is deployed from here.\n"
generated/map.json: '{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "json"}}'
generated/notes.txt: notes
generated/own/kustomization.yml: {namePrefix: own-, resources: [listed.yaml]}
generated/own/listed.yaml: !Map listed
generated/own/unlisted.yaml: !Map unlisted
generated/own/below/unlisted.yaml: !Map below

cluster/ignoring.yaml: !Flux {name: ignoring, path: ./ignoring, targetNamespace: ignoring}
ignoring/.sourceignore: "*.draft.yaml\n!kept.draft.yaml\nold/\n"
ignoring/map.yaml: !Map plain
ignoring/new.draft.yaml: !Map draft
ignoring/kept.draft.yaml: !Map kept
ignoring/old/map.yaml: !Map old

# A wrapper around this Kustomization would give other names, and would apply the patches in another order.
app/kustomization.yaml:
  namespace: own
  namePrefix: own-
  nameSuffix: -own
  resources: [objects.yaml]
  components: [../components/first]
  configMapGenerator: [{name: hashed, literals: ["region=${REGION}"]}]
  images: [{name: web, newName: mirror/web, newTag: 1.1.0}, {name: proxy, newTag: 1.2.0}]
  patches: [{target: {kind: Deployment}, patch: "- {op: replace, path: /spec/replicas, value: 3}"}]
app/objects.yaml:
  - !Deployment {labels: {team: own, tier: front}, annotations: {owner: own}}
  - !Map removable
components/first/kustomization.yaml:
  {apiVersion: kustomize.config.k8s.io/v1alpha1, kind: Component, commonAnnotations: {last: first, first: applied}}
components/second/kustomization.yaml:
  {apiVersion: kustomize.config.k8s.io/v1alpha1, kind: Component, commonAnnotations: {last: second}, resources: [map.yaml]}
components/second/map.yaml: !Map from-component
cluster/edits.yaml:
  - !Flux unchanged
  - !Flux {name: names, targetNamespace: names, namePrefix: eu-, nameSuffix: -blue}
  - !Flux {name: components, targetNamespace: components, components: [../components/second]}
  - !Flux {name: optional, targetNamespace: optional, components: [../components/absent], ignoreMissingComponents: true}
  - !Flux
    name: images
    targetNamespace: images
    images:
      - {name: web, newTag: "2.0"}
      - {name: agent, newName: mirror/agent, digest: "sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb6"}
  - !Flux
    name: patches
    targetNamespace: patches
    patches:
      - {target: {labelSelector: tier=front}, patch: "- {op: replace, path: /spec/replicas, value: 4}"}
      - patch: "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {minReadySeconds: 5}}"
      - patch: "{apiVersion: v1, kind: ConfigMap, metadata: {name: removable}, $patch: delete}"
  - !Flux
    name: metadata
    targetNamespace: metadata
    postBuild: {substitute: {REGION: eu}}
    commonMetadata: {labels: {team: common, number: "1"}, annotations: {owner: common, late: "${REGION}"}}

cluster/scopes.yaml: !Flux {name: scopes, path: scopes/, targetNamespace: scopes}
scopes/objects.yaml:
  - {apiVersion: v1, kind: Namespace, metadata: {name: renamed}}
  - {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: fast}, provisioner: local}
  - !Postgres orders

cluster/variables.yaml:
  - !Flux
    name: variables
    path: ./variables
    targetNamespace: variables
    postBuild: {substitute: {A: alpha, EMPTY: "", COUNT: "5", FLAG: "true", LIST: "[a, b]", INDIRECT: "${A}", QUOTE: '"'}}
  - !Flux {name: no-variables, path: ./literal, targetNamespace: no-variables, postBuild: {substitute: {}}}
  - !Flux {name: no-post-build, path: ./literal, targetNamespace: no-post-build}
literal/map.yaml: !Map {plain: "${A}", default: "${A:=b}", escaped: "$${A}"}
variables/objects.yaml: |
  apiVersion: v1
  kind: ConfigMap
  metadata:
    name: forms-${A}
  data:
    plain: ${A}
    twice: ${A}-${A}
    key-${A}: value
    set: ${A:=b} ${A:-b}
    unset: ${B:=b} ${B:-c} <${B}>
    empty: ${EMPTY:=b} ${EMPTY:-c} <${EMPTY}>
    nested: ${B:=${A}}
    punctuation: ${B:=a:80/b-c}
    escaped: $${A} $${A:=b}
    bare: $A $(A) $1 5$
    dollars: a$$b
    indirect: ${INDIRECT}
    process: <${FROM_PROCESS}>
    string: ${QUOTE}${COUNT}${QUOTE}
    unicode: größe ${A} 大
    script: |
      echo "${A}"
      ---
      echo "$${HOME}"
  ---
  apiVersion: example.com/v1
  kind: Types
  metadata:
    name: parsed-again
  spec:
    number: ${COUNT}
    quoted: "${COUNT}"
    boolean: ${FLAG}
    list: ${LIST}
    nothing: ${B}
variables/disabled.yaml:
  - !Map {name: by-label, labels: {kustomize.toolkit.fluxcd.io/substitute: disabled}, text: "${A} $${A}"}
  - !Map {name: by-annotation, annotations: {kustomize.toolkit.fluxcd.io/substitute: disabled}, text: "${A}"}

# The parent gives its children their variables and a path, and deletes one of them.
cluster/parent.yaml: !Flux
  name: parent
  path: ./children
  postBuild: {substitute: {DIRECTORY: literal}}
  patches:
    - target: {kind: Kustomization, labelSelector: "variables!=none"}
      patch: "- {op: add, path: /spec/postBuild, value: {substitute: {A: from-parent}}}"
    - target: {name: deleted}
      patch: "{apiVersion: kustomize.toolkit.fluxcd.io/v1, kind: Kustomization, metadata: {name: any}, $patch: delete}"
children/all.yaml:
  - !Flux {name: patched, path: "./${DIRECTORY}", targetNamespace: patched}
  - !Flux {name: spared, labels: {variables: none}, path: ./literal, targetNamespace: spared}
  - !Flux {name: deleted, path: ./literal, targetNamespace: deleted}
