# The live objects around the source old-db. `UNMOVED` in a name marks the workloads that an approval must name.
- {kind: Service, metadata: {name: old-db, namespace: NS}, spec: {clusterIP: 192.0.2.7, selector: {app: old-db}}}
- {kind: Service, metadata: {name: old-db-hl, namespace: NS}, spec: {clusterIP: None, selector: {app: old-db}}}
- {kind: Service, metadata: {name: legacy, namespace: tools}, spec: {externalName: old-db.NS.svc.cluster.local}}
- kind: StatefulSet
  metadata: {name: old-db, namespace: NS}
  spec:
    template:
      metadata: {labels: {app: old-db}}
      spec: {containers: [{name: db, env: [{name: PRIMARY_HOST, value: old-db}]}]}
- {kind: ConfigMap, metadata: {name: sync, namespace: NS}, data: {app.ini: "[database]\nhost = old-db-0.old-db-hl\n"}}
- {kind: ConfigMap, metadata: {name: shared, namespace: NS}, data: {DB_HOST: old-db, COLOR: red}}
# The value is postgres://shop:hunter2@old-db/shop.
- {kind: Secret, metadata: {name: urls, namespace: NS}, data: {url: cG9zdGdyZXM6Ly9zaG9wOmh1bnRlcjJAb2xkLWRiL3Nob3A=}}
- kind: CronJob
  metadata: {name: UNMOVED-nightly, namespace: NS}
  spec: {jobTemplate: {spec: {template: {spec: {containers: [{name: c, envFrom: [{configMapRef: {name: shared}}]}]}}}}}
- kind: Job
  metadata: {name: nightly-1, namespace: NS, ownerReferences: [{kind: CronJob, name: UNMOVED-nightly}]}
  spec: {template: {spec: {containers: [{name: c, envFrom: [{configMapRef: {name: shared}}]}]}}}
- kind: Job
  metadata: {name: finished, namespace: NS}
  spec: {template: {spec: {containers: [{name: c, env: [{name: PGHOST, value: old-db}]}]}}}
  status: {conditions: [{type: Complete, status: "True"}]}
- kind: Job
  metadata: {name: UNMOVED-address, namespace: tools}
  spec: {template: {spec: {initContainers: [{name: c, env: [{name: PGHOST, value: 192.0.2.7}]}]}}}
- kind: DaemonSet
  metadata: {name: UNMOVED-sync, namespace: NS}
  spec: {template: {spec: {volumes: [{name: v, projected: {sources: [{configMap: {name: sync}}]}}]}}}
- kind: StatefulSet
  metadata: {name: UNMOVED-worker, namespace: NS}
  spec: {template: {spec: {containers: [{name: c, env: [{name: DSN, valueFrom: {secretKeyRef: {name: urls, key: url}}}]}]}}}
- kind: Pod
  metadata: {name: UNMOVED-debug, namespace: tools}
  spec: {containers: [{name: c, command: [psql], args: [-h, old-db.NS]}]}
- kind: Deployment
  metadata: {name: UNMOVED-alias, namespace: tools}
  spec: {template: {spec: {containers: [{name: c, env: [{name: DB_HOST, value: legacy}]}]}}}
- kind: Deployment
  metadata: {name: namesake, namespace: tools}
  spec: {template: {spec: {containers: [{name: c, env: [{name: DB_HOST, value: old-db}]}]}}}
- kind: Deployment
  metadata: {name: overridden, namespace: NS}
  spec:
    template:
      spec: {containers: [{name: c, envFrom: [{configMapRef: {name: shared}}], env: [{name: DB_HOST, value: old-db-2}]}]}
