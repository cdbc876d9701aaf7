# An untrusted repository reaches nothing outside itself. common.yaml has the files that these cases try to read.
the path of a Flux Kustomization:
  files:
    link: -> ../outside/app
    cluster/parent.yaml: !Flux {name: parent, path: ../outside/app}
    cluster/absolute.yaml: !Flux {name: absolute, path: PARENT/outside/app}
    cluster/git.yaml: !Flux {name: git, path: ./app/../.git/app}
    cluster/link.yaml: !Flux {name: link, path: ./link}
    cluster/url.yaml: !Flux {name: url, path: "http://SERVER/team/app"}
  objects: {}
  # In Flux, an absolute path starts at the root of the source.
  gaps: [failure cluster/parent.yaml, source cluster/absolute.yaml, failure cluster/git.yaml, failure cluster/link.yaml, failure cluster/url.yaml]

the path of an Application:
  files:
    link: -> ../outside/chart
    cluster/parent.yaml: !Application {name: parent, source: {repoURL: &own "https://SERVER/team/own.git", path: ../outside/app}}
    cluster/absolute.yaml: !Application {name: absolute, source: {repoURL: *own, path: PARENT/outside/app}}
    cluster/git.yaml: !Application {name: git, source: {repoURL: *own, path: .git/app}}
    cluster/link.yaml: !Application {name: link, source: {repoURL: *own, path: link}}
    cluster/url.yaml: !Application {name: url, source: {repoURL: *own, path: "http://SERVER/team/app"}}
  objects: {}
  gaps: &all [failure cluster/parent.yaml, failure cluster/absolute.yaml, failure cluster/git.yaml, failure cluster/link.yaml, failure cluster/url.yaml]

paths after substitution:
  files:
    cluster/app.yaml: !Flux {path: ./next, postBuild: {substitute: {UP: .., URL: "http://SERVER"}}}
    next/path.yaml: !Flux {name: path, path: "./${UP}/outside/app"}
    next/component.yaml: !Flux {name: component, components: ["${URL}/team/component"]}
    next/chart.yaml: !Release {chart: {spec: {chart: "${UP}/outside/chart", sourceRef: &source {kind: GitRepository, name: own}}}}
    next/set.yaml: !ApplicationSet
      generators: [{list: {elements: [{path: ../outside/app}]}}]
      template: &template
        metadata: {name: app}
        spec: {source: {repoURL: *own, path: "{{path}}"}, destination: {name: in-cluster}}
  objects: {}
  gaps: [failure next/path.yaml, failure next/component.yaml, failure next/chart.yaml, failure next/set.yaml]

links in a listed directory:
  files:
    file/map.yaml: -> ../../outside/app/map.yaml
    directory/below: -> ../../outside/app
    cluster/flux.yaml: [!Flux {name: file, path: ./file}, !Flux {name: directory, path: ./directory}]
    cluster/argo.yaml:
      - !Application {name: file, source: {repoURL: *own, path: file}}
      - !Application {name: directory, source: {repoURL: *own, path: directory, directory: {recurse: true}}}
  objects: {}
  gaps: [failure cluster/flux.yaml, failure cluster/flux.yaml, failure cluster/argo.yaml, failure cluster/argo.yaml]

a listing of the root leaves out .git:
  files:
    cluster/app.yaml: !Application {source: {repoURL: *own, path: ., directory: {recurse: true, include: "*app/map.yaml"}}}
  objects: {shop/app}

the directories of a git generator:
  files:
    link: -> ../outside
    cluster/set.yaml: !ApplicationSet
      generators: [{git: {repoURL: *own, directories: [{path: ../outside/a*}, {path: .git/a*}]}}]
      template: *template
    cluster/link.yaml: !ApplicationSet {name: link, generators: [{git: {repoURL: *own, directories: [{path: link/a*}]}}], template: *template}
  objects: {}
  gaps: [failure cluster/link.yaml]

components:
  files:
    app/kustomization.yaml: {resources: [map.yaml]}
    link: -> ../outside/component
    .git/component: -> ../../outside/component
    cluster/parent.yaml: !Flux {name: parent, components: [../../outside/component]}
    cluster/absolute.yaml: !Flux {name: absolute, components: [PARENT/outside/component]}
    cluster/git.yaml: !Flux {name: git, components: [../.git/component]}
    cluster/link.yaml: !Application {name: link, source: {repoURL: *own, path: app, kustomize: {components: [../link]}}}
    cluster/url.yaml: !Application {name: url, source: {repoURL: *own, path: app, kustomize: {components: ["http://SERVER/a/b"]}}}
  objects: {}
  gaps: *all

the content of an added component:
  files:
    cluster/app.yaml: !Flux {components: [../component]}
    component/kustomization.yaml:
      {apiVersion: kustomize.config.k8s.io/v1alpha1, kind: Component, configMapGenerator: [{name: a, files: ["a=http://SERVER/a"]}]}
  objects: {}
  gaps: [failure component/kustomization.yaml]

patches:
  files:
    app/kustomization.yaml: {resources: [map.yaml]}
    app/link.yaml: -> ../../outside/app/map.yaml
    cluster/parent.yaml: !Flux {name: parent, patches: [{path: ../../outside/app/map.yaml}]}
    cluster/git.yaml: !Flux {name: git, patches: [{PATH: ../.git/app/map.yaml}]}
    cluster/link.yaml: !Application {source: {repoURL: *own, path: app, kustomize: {patches: [{path: link.yaml}]}}}
    cluster/absolute.yaml: !Release {name: absolute, postRenderers: [{kustomize: {patches: [{path: PARENT/outside/app/map.yaml}]}}]}
    cluster/url.yaml: !Release {name: url, postRenderers: [{kustomize: {patches: [{path: "http://SERVER/patch.yaml"}]}}]}
  objects: {}
  gaps: *all

a deployer adds no other field to a Kustomization:
  files:
    app/kustomization.yaml: {resources: [map.yaml]}
    cluster/flux.yaml: !Flux {images: [{name: "a\nresources: [http://SERVER/a.yaml]"}], resources: &remote ["http://SERVER/a.yaml"]}
    cluster/argo.yaml: !Application {source: {repoURL: *own, path: app, kustomize: {resources: *remote}}}
    cluster/release.yaml: !Release {releaseName: helm, postRenderers: [{kustomize: {resources: *remote}}]}
  objects: {app, shop/app, shop/helm}

values files:
  files:
    link.yaml: -> ../outside/app/map.yaml
    cluster/parent.yaml: !Application
      name: parent
      sources: [{repoURL: *own, path: chart, helm: {valueFiles: [$config/../outside/app/map.yaml]}}, {repoURL: *own, ref: config}]
    cluster/absolute.yaml: !Release {name: absolute, chart: {spec: {chart: chart, sourceRef: *source, valuesFiles: [PARENT/outside/app/map.yaml]}}}
    cluster/git.yaml: !Release {name: git, chart: {spec: {chart: chart, sourceRef: *source, valuesFiles: [.git/app/map.yaml]}}}
    cluster/link.yaml: !Application {name: link, source: {repoURL: *own, path: chart, helm: {valueFiles: [../link.yaml]}}}
    cluster/url.yaml: !Application {name: url, source: {repoURL: *own, path: chart, helm: {valueFiles: ["http://SERVER/values.yaml"]}}}
  objects: {}
  gaps: *all

file parameters:
  files:
    cluster/app.yaml: !Application
      source: {repoURL: *own, path: chart, helm: {fileParameters: [{name: data.a, path: ../../outside/app/map.yaml}]}}
  objects: {}
  gaps: [generator cluster/app.yaml]

a name is no flag, and a schema is not fetched:
  files:
    chart/values.schema.json: '{"$ref": "http://SERVER/schema.json"}'
    cluster/app.yaml: !Release app
    cluster/name.yaml: !Release {name: name, releaseName: "--values=http://SERVER/values.yaml"}
  objects: {shop/app}
  gaps: [BP596 cluster/name.yaml]

a variable from a Secret is never shown:
  files:
    cluster/app.yaml: [!Secret {MOTTO: carpe-noctem}, !Flux {postBuild: {substituteFrom: [{kind: Secret, name: secret}]}}]
    app/all.yaml:
      - !Postgres {name: "${MOTTO}"}
      - !Flux {name: next, path: "./${MOTTO}"}
  runs: &masked
    check --build --files cluster --entry cluster --policy ../objects.rego: &hidden {lacks: [carpe-noctem]}
    assess --build --from cluster --verbose: *hidden
    assess --build --from cluster --format json: *hidden
    graph --build --from cluster: *hidden
    import cluster --build: *hidden

values from a Secret are never shown:
  files:
    cluster/app.yaml:
      - !Secret {values.yaml: "data: {motto: carpe-noctem}"}
      - !Release {valuesFrom: [{kind: Secret, name: secret}]}
      - !Release {name: failing, valuesFrom: [{kind: Secret, name: secret}], values: {fail: true}}
    chart/templates/fail.yaml: "{{ if .Values.fail }}{{ fail .Values.data.motto }}{{ end }}"
    chart/templates/web.yaml: !Deployment
      name: api
      template:
        metadata: {labels: {app: web}}
        spec: {containers: [{name: web, image: "team/{{ .Values.data.motto }}:latest", args: ["{{ .Values.data.motto }}"]}]}
  runs: *masked

a link in the entry, and ignore rules outside:
  files:
    cluster/link.yaml: -> ../../outside/app/map.yaml
    cluster/app.yaml: !Flux app
    ../.sourceignore: map.yaml
  objects: {app}
  gaps: [failure cluster/link.yaml, unreadable cluster/link.yaml]

a link to its own directory ends:
  files:
    cluster/app.yaml: !Flux app
    app/a: -> .
    app/b: -> .
  objects: {}
  gaps: [BP596 cluster/app.yaml]

the files of an ExternalArtifact:
  files:
    cluster/app.yaml:
      - !ArtifactGenerator {artifacts: [{name: app, copy: [{from: "@repo/../outside/**", to: "@artifact/"}]}]}
      - !Flux {sourceRef: {kind: ExternalArtifact, name: app}}
  objects: {}
  gaps: [failure cluster/app.yaml]
