# Entries, repositories, clusters, duplicates and cycles.
only what the entry reaches is deployed:
  files:
    cluster/app.yaml: !Flux {patches: [{target: {kind: Cluster}, patch: "- {op: add, path: /spec/instances, value: 1}"}]}
    app/database.yaml: !Postgres orders
    retired/database.yaml: !Postgres retired
  runs:
    assess --build --from cluster: {datastores: {orders: {members: 1, namespace: shop, file: app/database.yaml, backups: none found}}}
    graph --build --from cluster: {prints: [orders], lacks: [retired]}

an entry that manages itself is read once:
  files:
    cluster/sync.yaml: [!Flux {name: flux-system, path: ./cluster}, !Flux app, !Map in-entry]
  objects: {app, in-entry}

an entry that manages itself gets its own patches and variables:
  files:
    cluster/sync.yaml: !Flux
      name: flux-system
      path: ./cluster
      postBuild: {substitute: {TEAM: shop}}
      patches: [{target: {name: app}, patch: "- {op: add, path: /spec/namePrefix, value: eu-}"}]
    cluster/app.yaml: !Flux {targetNamespace: "${TEAM}"}
  objects: {shop/eu-app}

an Application that manages itself is read once:
  files:
    cluster/root.yaml:
      - !Application {source: {repoURL: &own "https://SERVER/team/own.git", path: cluster}}
      - !Map {namespace: shop}
  objects: {shop/app}

a cycle ends:
  files:
    cluster/app.yaml: !Flux app
    app/next.yaml: !Flux {name: next, path: ./next}
    next/all.yaml: [!Flux app, !Map next]
  objects: {app, next}

a chain of ever new deployers is cut off:
  files:
    cluster/app.yaml: !Flux {path: ./chain, postBuild: {substitute: {NAME: a}}}
    chain/next.yaml: !Flux {name: "${NAME}", path: ./chain, postBuild: {substitute: {NAME: "${NAME}a"}}}
  objects: {}
  gaps: [limit chain/next.yaml]

an equal second definition is no gap:
  files:
    cluster/app.yaml: [!Flux first, !Flux second]
    app/database.yaml: !Postgres orders
  objects: {app}
  runs:
    assess --build --from cluster: {datastores: {orders}}

a different second definition is a gap:
  files:
    cluster/app.yaml: [!Flux first, !Flux {name: second, path: ./second}]
    second/map.yaml: !Map {from: second}
  objects: {app}
  gaps: [duplicate second/map.yaml]

an entry with a duplicate names the directories with deployers:
  files:
    clusters/prod/app.yaml: !Flux {targetNamespace: prod}
    clusters/test/app.yaml: !Flux {targetNamespace: test}
  runs:
    assess --build --from clusters: {status: 2, prints: [clusters/prod, clusters/test]}
    assess --build --from .: {status: 2, prints: [clusters/prod, clusters/test]}

each entry is an environment with its own variables:
  files:
    cluster/app.yaml:
      - &shared !Flux {postBuild: {substituteFrom: [{kind: ConfigMap, name: settings}]}}
      - !Settings {STAGE: prod}
    test/app.yaml: [*shared, !Settings {STAGE: test}, !Git own, !Deployment web]
    app/map.yaml: !Map {name: "${STAGE}"}
  entries: [cluster, test]
  objects: {prod, test}

all paths of --from are one cluster:
  files:
    cluster/app.yaml: *shared
    settings/map.yaml: !Settings {COUNT: "5"}
    app/database.yaml: !Postgres {instances: "${COUNT}"}
  runs:
    assess --build --from cluster --from settings: {datastores: {orders: {members: 5}}}

an entry may be a chart:
  files:
    chart/values.yaml: {path: test}
    chart/values-prod.yaml: {path: prod}
    chart/templates/app.yaml: !Application {source: {repoURL: *own, path: "{{ .Values.path }}"}}
    test/database.yaml: !Postgres test
    prod/database.yaml: !Postgres prod
  runs:
    assess --build --from chart: {datastores: {test}}
    assess --build --from chart --values chart/values-prod.yaml: {datastores: {prod}}

another spelling of the remote is this repository:
  files:
    cluster/app.yaml: !Flux app
    app/next.yaml:
      - !Git {name: ssh, url: "ssh://git@SERVER/team/own"}
      - !Flux {name: next, path: ./next, sourceRef: {kind: GitRepository, name: ssh}}
    next/map.yaml: !Map next
  objects: {app, next}

a source that the entry uses is this repository if its paths exist:
  files:
    cluster/source.yaml: !Git {url: "https://SERVER/mirror/copy.git", ref: {tag: v1.2.3}}
    cluster/app.yaml: !Flux app
  objects: {app}
  runs:
    assess --build --from cluster --verbose: {prints: [working tree]}

another repository is a gap although its path exists here:
  files:
    cluster/app.yaml: !Flux app
    app/flux.yaml:
      - !Git {name: other, url: &other "https://SERVER/team/other.git"}
      - !Flux {name: other, path: ./next, sourceRef: {kind: GitRepository, name: other}}
    app/argo.yaml: !Application {source: {repoURL: *other, path: next}}
    app/release.yaml: !Release {chart: {spec: {chart: ./chart, sourceRef: {kind: GitRepository, name: other}}}}
    next/map.yaml: !Map next
  objects: {app}
  gaps: [repository app/flux.yaml, repository app/argo.yaml, repository app/release.yaml]

the root of another repository is not the root of this one:
  files:
    cluster/app.yaml: !Flux app
    cluster/other.yaml:
      - !Git {name: other, url: *other}
      - !Flux {name: other, path: ./, sourceRef: {kind: GitRepository, name: other}}
  objects: {app}
  gaps: [repository cluster/other.yaml]

an artifact may hold only a subdirectory:
  files:
    k8s/clusters/prod/all.yaml: [!Oci own, !Flux {path: ./apps, sourceRef: {kind: OCIRepository, name: own}}]
    k8s/apps/all.yaml: [!Map below, !Deployment web]
  entries: [k8s/clusters/prod]
  objects: {below}

the source leaves out ignored files:
  files:
    cluster/app.yaml: !Flux app
    .sourceignore: /app/old/
    app/old/map.yaml: !Map old
    app/.sops.yaml: {creation_rules: []}
  objects: {app}

the source leaves out what its field ignore names:
  files:
    cluster/source.yaml: !Git {ignore: /app/old/}
    cluster/app.yaml: !Flux app
    app/old/map.yaml: !Map old
  objects: {app}

another cluster is assessed only on request:
  files:
    cluster/database.yaml: !Postgres hub
    cluster/argo.yaml: !Application {source: {repoURL: *own, path: east}, destination: {name: east, namespace: shop}}
    cluster/flux.yaml: !Flux {path: ./west, kubeConfig: {secretRef: {name: west}}}
    east/all.yaml: [!Postgres orders, !Map east]
    west/all.yaml: [!Postgres {instances: 1}, !Map west]
  objects: {shop/east, west}
  runs:
    assess --build --from cluster --verbose: {datastores: {hub}, prints: [east, west, --cluster]}
    assess --build --from cluster --cluster east: {datastores: {orders: {members: 3}}}
    assess --build --from cluster --cluster west: {datastores: {orders: {members: 1}}}
    assess --build --from cluster --cluster north: {status: 2, prints: [east, west]}

neither timing nor random values change a report:
  files:
    cluster/apps.yaml: [!Flux a, !Flux {name: b, path: ./b}, !Flux {name: c, path: ./broken}, !Release app]
    app/database.yaml: !Postgres orders
    b/database.yaml: !Postgres {instances: 1}
    broken/kustomization.yaml: {patches: [{patch: nonsense}]}
    chart/templates/database.yaml: !Postgres {name: "db-{{ randAlpha 12 | lower }}"}
  same-bytes:
    - assess --build --from cluster --format json
    - check --build --files cluster --entry cluster --format json

a bootstrapped entry is read through its kustomization.yaml:
  files:
    cluster/kustomization.yaml: {resources: [web.yaml, flux-system, app.yaml]}
    cluster/flux-system/kustomization.yaml: {resources: [sync.yaml]}
    cluster/flux-system/sync.yaml: [!Git own, !Flux {name: flux-system, path: ./cluster}]
    cluster/app.yaml: !Flux app
    cluster/unlisted.yaml: !Map unlisted
  objects: {app}

an entry that manages itself deploys nothing that it deletes:
  files:
    cluster/sync.yaml: !Flux
      name: flux-system
      path: ./cluster
      patches: [{target: {name: app}, patch: "{apiVersion: v1, kind: Any, metadata: {name: any}, $patch: delete}"}]
    cluster/app.yaml: !Flux app
  objects: {}

an Application that manages itself deploys nothing that it excludes:
  files:
    cluster/root.yaml: !Application {name: root, source: {repoURL: *own, path: cluster, directory: {exclude: disabled.yaml}}}
    cluster/disabled.yaml: !Application {source: {repoURL: *own, path: app}}
    cluster/archive/map.yaml: !Map archived
    cluster/map.yaml: !Map kept
  objects: {shop/kept}

deployers of one name in two namespaces are both built:
  files:
    cluster/apps.yaml:
      - !Flux {targetNamespace: a}
      - !Flux {namespace: b, targetNamespace: b, sourceRef: {kind: GitRepository, name: own, namespace: flux-system}}
  objects: {a/app, b/app}

the children of another cluster stay in that cluster:
  files:
    cluster/flux.yaml: !Flux {kubeConfig: {secretRef: {name: west}}}
    app/next.yaml: [!Git own, !Flux {name: next, path: ./next}]
    next/database.yaml: !Postgres orders
  runs:
    assess --build --from cluster: {datastores: {}}
    assess --build --from cluster --cluster west: {datastores: {orders}}

a suspended deployer is built and is a gap:
  files:
    cluster/app.yaml: !Flux {suspend: true}
  objects: {app}
  gaps: [value cluster/app.yaml]

an ExternalArtifact has the files that its generator copies:
  files:
    cluster/generator.yaml: !ArtifactGenerator
      artifacts:
        - {name: kept, copy: [{from: "@repo/app/**", to: "@artifact/app/"}]}
        - {name: moved, copy: [{from: "@repo/app/**", to: "@artifact/"}]}
        - {name: chart, copy: [{from: "@repo/chart/**", to: "@artifact/"}]}
    cluster/apps.yaml:
      - !Flux {name: kept, targetNamespace: kept, sourceRef: {kind: ExternalArtifact, name: kept}}
      - !Flux {name: moved, targetNamespace: moved, path: ./, sourceRef: {kind: ExternalArtifact, name: moved}}
      - !Release {chart: null, chartRef: {kind: ExternalArtifact, name: chart}}
  objects: {kept/app, moved/app, shop/app}

an ExternalArtifact with a part of a directory does not deploy all of it:
  files:
    cluster/generator.yaml: !ArtifactGenerator
      artifacts: [{name: part, copy: [{from: "@repo/app/**", to: "@artifact/app/", exclude: [map.yaml]}]}]
    cluster/app.yaml: !Flux {sourceRef: {kind: ExternalArtifact, name: part}}
  objects: {}
  gaps: [generator cluster/generator.yaml]

a root chart that manages itself builds each Application once:
  files:
    chart/templates/root.yaml: !Application {name: root, namespace: null, source: {repoURL: *own, path: chart}}
    chart/templates/absent.yaml: !Application {name: absent, namespace: null, source: {repoURL: *own, path: absent}}
    chart/templates/web.yaml: !Deployment {namespace: front}
  runs:
    assess --build --from chart --format json: {prints: [Application absent], lacks: [Application shop/absent]}
