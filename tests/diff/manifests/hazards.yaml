# Changes to hand-written objects, each with the highest risk that it must get.
#
# Each key of `objects` is a file below k8s/. A case commits the files in `with`, after the edits in `given`. It then
# makes the edits in `edit` and deletes the files in `remove`. An edit is `OLD => NEW`, and applies to all files.
# The risk `review` stands for a change to data that hagen does not know to be harmless.
# `says` is a part of the report, and `at` is a part of the line that the most dangerous difference points at.
objects:
  app/claim: |
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      name: uploads
      namespace: shop
      annotations: {guard: none}
    spec:
      accessModes: [ReadWriteOnce]
      storageClassName: fast
      resources: {requests: {storage: 10Gi}}
  app/namespace: |
    {apiVersion: v1, kind: Namespace, metadata: {name: shop}}
  app/class: |
    apiVersion: storage.k8s.io/v1
    kind: StorageClass
    metadata: {name: fast, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
    provisioner: ebs.csi.aws.com
    reclaimPolicy: Retain
    allowVolumeExpansion: true
  app/volume: |
    apiVersion: v1
    kind: PersistentVolume
    metadata: {name: share}
    spec:
      persistentVolumeReclaimPolicy: Retain
      nfs: {server: nas.example.com, path: /share}
  app/web: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web, namespace: shop, labels: {app.kubernetes.io/component: database}}
    spec:
      replicas: 3
      selector: {matchLabels: {app: web}}
      template:
        metadata: {labels: {app: web}}
        spec:
          containers:
            - name: main
              image: example.com/web:1.4.0
              env:
                - {name: DB_HOST, value: orders-rw}
              volumeMounts: [{name: files, mountPath: /srv}]
          volumes:
            - {name: files, persistentVolumeClaim: {claimName: uploads}}
  app/postgres: |
    apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: ledger, namespace: shop}
    spec:
      replicas: 3
      serviceName: ledger
      persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain}
      selector: {matchLabels: {app: ledger}}
      template:
        metadata: {labels: {app: ledger}}
        spec:
          initContainers: [{name: wait, image: "postgres:15.1", command: [pg_isready]}]
          containers:
            - name: server
              image: postgres:16.8
              env: [{name: TZ, value: UTC}]
              volumeMounts: [{name: data, mountPath: /var/lib/postgresql/data}]
      volumeClaimTemplates:
        - metadata: {name: data}
          spec: {resources: {requests: {storage: 5Gi}}}
  app/cluster: |
    apiVersion: postgresql.cnpg.io/v1
    kind: Cluster
    metadata: {name: orders, namespace: shop, annotations: {team: sales}}
    spec:
      instances: 3
      imageName: ghcr.io/cloudnative-pg/postgresql:17.6
      storage: {size: 20Gi}
      postgresql:
        parameters: {max_connections: "100"}
        synchronous: {method: any, number: 1}
      plugins:
        - {name: barman-cloud.cloudnative-pg.io, enabled: true, parameters: {barmanObjectName: vault}}
  app/archive: |
    apiVersion: barmancloud.cnpg.io/v1
    kind: ObjectStore
    metadata: {name: vault, namespace: shop}
    spec:
      retentionPolicy: 30d
      configuration: {destinationPath: "s3://backups/orders"}
  app/schedule: |
    apiVersion: postgresql.cnpg.io/v1
    kind: ScheduledBackup
    metadata: {name: nightly, namespace: shop}
    spec:
      cluster: {name: orders}
      schedule: 0 0 2 * * *
      suspend: false
  app/dump: |
    apiVersion: batch/v1
    kind: CronJob
    metadata: {name: nightly, namespace: shop}
    spec:
      schedule: 0 2 * * *
      suspend: false
      jobTemplate:
        spec:
          template:
            spec:
              containers: [{name: main, image: "postgres:16.8", command: [pg_dump, -f, /out/all.sql]}]
  app/script: |
    apiVersion: v1
    kind: ConfigMap
    metadata: {name: script, namespace: shop}
    data:
      PGDATABASE: billing
      run.sh: |
        pg_dump crm | aws s3 cp - s3://b/1
        pg_dump | aws s3 cp - s3://b/2
  app/velero: |
    apiVersion: velero.io/v1
    kind: Schedule
    metadata: {name: daily, namespace: velero}
    spec:
      schedule: 0 3 * * *
      template:
        includedNamespaces: [shop, wiki]
        ttl: 2160h
  app/volsync: |
    apiVersion: volsync.backube/v1alpha1
    kind: ReplicationSource
    metadata: {name: offsite, namespace: shop}
    spec:
      sourcePVC: uploads
      trigger: {schedule: "0 * * * *"}
      restic: {repository: restic, retain: {daily: 14}}
  app/zalando: |
    apiVersion: acid.zalan.do/v1
    kind: postgresql
    metadata: {name: acid-db, namespace: shop}
    spec:
      numberOfInstances: 2
      enableLogicalBackup: true
      postgresql: {version: "16"}
      patroni: {synchronous_mode: true}
      volume: {size: 10Gi, storageClass: fast}
  app/percona: |
    apiVersion: pxc.percona.com/v1
    kind: PerconaXtraDBCluster
    metadata: {name: carts, namespace: shop}
    spec:
      pause: false
      pxc: {size: 5, image: "percona/percona-xtradb-cluster:8.0.41"}
      backup:
        pitr: {enabled: true, storageName: s3}
        storages: {s3: {s3: {bucket: first}}}
        schedule: [{name: daily, schedule: "0 1 * * *", storageName: s3}]
  app/cache: |
    {apiVersion: dragonflydb.io/v1alpha1, kind: Dragonfly, metadata: {name: cache, namespace: shop}, spec: {replicas: 2}}
  app/unknown: |
    {apiVersion: pingcap.com/v1alpha1, kind: TidbCluster, metadata: {name: big, namespace: shop}, spec: {timezone: UTC}}
  app/job: |
    apiVersion: batch/v1
    kind: Job
    metadata: {name: migrate, namespace: shop}
    spec: {template: {spec: {containers: [{name: main, image: "example.com/web:1.4.0"}]}}}
  app/database: |
    {apiVersion: postgresql.cnpg.io/v1, kind: Database, metadata: {name: wiki, namespace: shop}, spec: {owner: wiki}}
  app/search: |
    apiVersion: opensearch.opster.io/v1
    kind: OpenSearchCluster
    metadata: {name: search, namespace: shop}
    spec:
      dashboards: {replicas: 2}
      nodePools: [{component: nodes, replicas: 3, persistence: {pvc: {storageClass: fast}}}]
  app/snapshots: |
    apiVersion: opensearch.opster.io/v1
    kind: OpensearchSnapshotPolicy
    metadata: {name: nightly, namespace: shop}
    spec: {enabled: true, creation: {schedule: {cron: {expression: "30 2 * * *"}}}}
  app/bucket: |
    apiVersion: s3.aws.upbound.io/v1beta1
    kind: Bucket
    metadata: {name: invoices}
    spec: {deletionPolicy: Delete}
  app/operator: |
    apiVersion: helm.toolkit.fluxcd.io/v2
    kind: HelmRelease
    metadata: {name: platform, namespace: system}
    spec:
      chart: {spec: {chart: cloudnative-pg, version: 0.26.0}}
  app/controller: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: controller, namespace: system}
    spec: {template: {spec: {containers: [{name: main, image: "ghcr.io/cloudnative-pg/cloudnative-pg:1.31.0"}]}}}
  app/kustomization: |
    resources:
      - cluster.yaml
      - https://example.invalid/cloudnative-pg/cloudnative-pg/releases/v1.31.0/operator.yaml
  app/login: |
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: login, namespace: shop}
    spec: {target: {name: restic}}
  app/alerts: |
    apiVersion: monitoring.coreos.com/v1
    kind: PrometheusRule
    metadata: {name: shop, namespace: shop}
    spec: {groups: [{name: shop, rules: [{alert: Down, expr: up == 0}]}]}
  app/redis: |
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: queue, namespace: shop}
    spec:
      template:
        spec:
          containers:
            - name: main
              image: redis:7.4
              args: [redis-server, /conf/redis.conf, --port, "6379"]
              volumeMounts: [{name: conf, mountPath: /conf}, {name: data, mountPath: /data}]
          volumes:
            - {name: conf, configMap: {name: queue}}
            - {name: data, persistentVolumeClaim: {claimName: queue}}
  app/redis-conf: |
    apiVersion: v1
    kind: ConfigMap
    metadata: {name: queue, namespace: shop}
    data:
      redis.conf: |
        appendonly no
        save 60 1
        maxmemory-policy noeviction
        loglevel notice
  app/service: |
    apiVersion: v1
    kind: Service
    metadata: {name: ledger, namespace: shop}
    spec: {selector: {app: ledger}, ports: [{port: 5432}]}
  app/policy: |
    apiVersion: networking.k8s.io/v1
    kind: NetworkPolicy
    metadata: {name: orders, namespace: shop}
    spec:
      podSelector: {matchLabels: {cnpg.io/cluster: orders}}
      ingress: [{from: [{podSelector: {matchLabels: {app: web}}}]}]
  app/mariadb: |
    apiVersion: k8s.mariadb.com/v1alpha1
    kind: MariaDB
    metadata: {name: wiki, namespace: shop}
    spec:
      storage: {size: 10Gi}
      resources: {requests: {cpu: 500m, memory: 2Gi}, limits: {memory: 4Gi}}
      myCnf: |
        # Tuned for 4Gi
        innodb_buffer_pool_size=1G
        max_connections=100
  app/restic: |
    apiVersion: batch/v1
    kind: CronJob
    metadata: {name: offsite, namespace: shop}
    spec:
      schedule: 0 4 * * *
      jobTemplate:
        spec:
          template:
            spec:
              containers:
                - name: main
                  image: restic/restic:0.18.0
                  args: [forget, --keep-daily, "7", --keep-yearly, "3"]
              volumes: [{name: data, hostPath: {path: /srv/data}}]
  sample: |
    {apiVersion: v1, kind: Secret, metadata: {name: restic, namespace: shop}}
  flux: |
    apiVersion: kustomize.toolkit.fluxcd.io/v1
    kind: Kustomization
    metadata: {name: store, namespace: flux-system}
    spec:
      path: ./k8s/app
      prune: true
      sourceRef: {kind: GitRepository, name: flux-system}
  argo: |
    apiVersion: argoproj.io/v1alpha1
    kind: Application
    metadata: {name: store, namespace: argocd, finalizers: [resources-finalizer.argocd.argoproj.io]}
    spec:
      source: {repoURL: "https://example.com/shop.git", path: k8s/app}
      destination: {server: "https://kubernetes.default.svc", namespace: shop}

volumes:
  - {with: claim, remove: claim, risk: data-loss, says: in an earlier change}
  - {with: claim web, edit: ["uploads => media"], risk: data-loss, says: no longer mount the PVC `uploads`}
  - {with: claim class, remove: claim, risk: recreate}
  - {with: claim, given: ["fast => retain"], remove: claim, risk: data-loss}
  - {with: claim, edit: ["fast => slow"], risk: recreate, at: "storageClassName: slow"}
  - {with: claim, edit: ["Once => Many"], risk: recreate, at: accessModes}
  - {with: claim, edit: ["fast => fast\n  dataSourceRef: {kind: VolumeSnapshot, name: s}"], risk: recreate, at: dataSourceRef}
  - {with: claim class, given: ["storageClassName => # class"], edit: ["# class => storageClassName"], risk: reload}
  - {with: claim, edit: ["10Gi => 20Gi"], risk: reload}
  - {with: claim, edit: ["10Gi => 10G"], risk: recreate, says: cannot shrink}
  - {with: claim, given: &bound ["  accessModes =>   volumeName: share\n  accessModes"], edit: ["10Gi => 20Gi"], risk: recreate}
  - {with: claim class, given: *bound, edit: ["10Gi => 20Gi"], risk: reload}
  - {with: claim volume, given: *bound, remove: claim, risk: recreate}
  - {with: claim flux, given: ["prune: true => force: true"], edit: ["fast => slow"], risk: data-loss}
  - {with: claim, given: ["guard: none => argocd.argoproj.io/sync-options: Force=true"], edit: ["fast => slow"], risk: data-loss}
  - {with: claim, given: ["guard: none => kustomize.toolkit.fluxcd.io/ssa: IfNotPresent"], edit: ["fast => slow"], risk: reload}
  - {with: volume, edit: ["/share => /other"], risk: recreate}
  - {with: volume, edit: ["Retain => Delete"], risk: data-loss}
  - {with: volume, remove: volume, risk: reload}
  - {with: class, edit: ["ebs.csi => efs.csi"], risk: recreate}
  - {with: class, edit: ["Expansion: true => Expansion: false"], risk: reload}

workloads:
  - {with: web job, edit: ["1.4.0 => 2.0.0"], risk: rolling-restart}
  - {with: web, given: ["replicas: 3 => strategy: {type: Recreate}"], edit: ["1.4.0 => 1.5.0"], risk: rolling-restart, says: all pods stop}
  - {with: web, given: &directory ["DB_HOST, value: orders-rw => DATA_DIR, value: /srv/files"], edit: ["Path: /srv => Path: /data"], risk: data-loss, says: still name `/srv`}
  - {with: web, given: *directory, edit: ["/srv => /data"], risk: rolling-restart}
  - {with: web, edit: ["/srv => /data"], risk: data-loss, says: no setting tells the program}
  - {with: web, edit: ["/srv => /data", "1.4.0 => 2.0.0"], risk: rolling-restart}
  - {with: web, edit: ["/srv => /srv, subPath: web"], risk: data-loss, says: another directory of the PVC}
  - {with: web, edit: ["/srv => /srv/files, subPath: files"], risk: data-loss, says: is no longer on the PVC}
  - {with: web, edit: ["name: files => name: media"], risk: rolling-restart}
  - {with: web, edit: ["replicas: 3 => replicas: 2"], risk: reload}
  - {with: web, edit: ["replicas: 3 => replicas: 0"], risk: outage, at: replicas}
  - {with: web, edit: ["app: web => app: site"], risk: recreate, at: selector}
  - {with: web, edit: ["persistentVolumeClaim: {claimName: uploads} => emptyDir: {}"], risk: data-loss}
  - {with: web, edit: ["orders-rw => ledger"], risk: data-loss, says: another datastore, at: DB_HOST}
  - {with: web, edit: ["orders-rw => orders-rw.shop.svc"], risk: rolling-restart}
  - {with: web, edit: ["value: orders-rw => valueFrom: {secretKeyRef: {name: db, key: host}}"], risk: rolling-restart}
  - {with: web namespace, remove: web namespace, risk: rolling-restart}
  - {with: web claim, given: &mysql ["example.com/web:1.4.0 => mysql:8.0"], remove: web, risk: outage}
  - {with: web claim, given: *mysql, edit: ["name: web => name: db"], risk: rolling-restart}
  - {with: web, given: ["example.com/web:1.4.0 => redis:8.2"], edit: ["redis:8.2 => valkey/valkey:8.1"], risk: outage}
  - with: web
    given: ["example.com/web:1.4.0 => mysql:8.0", "persistentVolumeClaim: {claimName: uploads} => hostPath: {path: /disk1}"]
    edit: ["disk1 => disk2"]
    risk: data-loss
  - with: web
    given: ["example.com/web:1.4.0 => minio/minio", "persistentVolumeClaim: {claimName: uploads} => hostPath: {path: /disk1}"]
    edit: ["disk1 => disk2"]
    risk: data-loss
  - {with: postgres, edit: ["16.8 => 17.5"], risk: outage, says: from major version 16 to 17, at: "17.5"}
  - {with: postgres, edit: ["16.8 => 17.5", "15.1 => 15.2"], risk: outage, at: "17.5"}
  - {with: postgres, edit: ["16.8 => 16.9", "15.1 => 18.1"], risk: rolling-restart}
  - {with: postgres, edit: ["TZ, value: UTC => PGDATA, value: /var/lib/postgresql/data/new"], risk: data-loss}
  - {with: postgres, edit: ["TZ, value: UTC => PGDATA, value: /var/lib/postgresql/data"], risk: review}
  - {with: postgres, edit: ["5Gi => 8Gi"], risk: recreate, at: 8Gi}
  - {with: postgres, edit: ["serviceName: ledger => serviceName: other"], risk: recreate}
  - {with: postgres, edit: ["replicas: 3 => replicas: 2"], risk: failover}
  - {with: postgres, edit: ["replicas: 3 => replicas: 1"], risk: data-loss}
  - {with: postgres, edit: ["Retain => Delete"], risk: data-loss}
  - {with: postgres, remove: postgres, risk: outage}
  - {with: postgres, given: ["Retain => Delete"], remove: postgres, risk: data-loss}

operators:
  - {with: cluster, edit: ["orders => sales"], risk: data-loss, says: (was Cluster shop/orders)}
  - {with: cluster, edit: ["17.6 => 17.7"], risk: rolling-restart}
  - {with: cluster, edit: ["100 => 200", "20Gi => 30Gi", "instances: 3 => instances: 4"], risk: rolling-restart}
  - {with: cluster, edit: ["17.6 => 18.1"], risk: data-loss, says: new major version, at: imageName}
  - {with: cluster, given: ["enabled: true => enabled: false"], edit: ["17.6 => 18.1"], risk: outage}
  - {with: cluster, edit: ["instances: 3 => instances: 2"], risk: brief-outage}
  - {with: cluster, edit: ["instances: 3 => instances: 1"], risk: data-loss}
  - {with: cluster, edit: ["synchronous: => # synchronous:"], risk: data-loss}
  - {with: cluster, edit: ["20Gi => 10Gi"], risk: recreate}
  - with: cluster
    given: ["  plugins =>   managed: {services: {additional: [{selectorType: rw, serviceTemplate: {metadata: {name: public}}}]}}\n  plugins"]
    edit: ["managed => # managed"]
    risk: outage
  - {with: cluster, given: ["  plugins =>   managed: {roles: [{name: app, login: true}]}\n  plugins"], edit: ["login: true => login: false"], risk: outage}
  - {with: cluster, edit: ["team: sales => cnpg.io/hibernation: 'on'"], risk: outage}
  - {with: cluster, given: &edb ["postgresql.cnpg.io => postgresql.k8s.enterprisedb.io"], edit: ["instances: 3 => instances: 1"], risk: data-loss}
  - {with: zalando, remove: zalando, risk: data-loss}
  - {with: zalando, edit: ["16 => 17"], risk: outage, at: version}
  - {with: zalando, edit: ["Instances: 2 => Instances: 1"], risk: data-loss}
  - {with: zalando, edit: ["mode: true => mode: false"], risk: data-loss, at: patroni}
  - {with: zalando, edit: ["fast => slow"], risk: recreate}
  - {with: zalando, edit: ["10Gi => 20Gi"], risk: reload}
  - {with: percona, edit: ["pause: false => pause: true"], risk: outage}
  - {with: percona, edit: ["size: 5 => size: 3"], risk: failover}
  - {with: percona, edit: ["8.0.41 => 8.4.4"], risk: outage}
  - {with: percona, edit: ["8.0.41 => 8.0.42"], risk: reload}
  - {with: cache, remove: cache, risk: reload}
  - {with: unknown, remove: unknown, risk: data-loss, says: may delete data}
  - {with: unknown, edit: ["UTC => CET"], risk: reload}
  - {with: unknown, edit: ["UTC => UTC, paused: true"], risk: data-loss, says: is paused}
  - {with: search, edit: ["replicas: 3 => replicas: 1"], risk: data-loss, says: only one instance, at: nodePools}
  - {with: search, edit: ["replicas: 3 => replicas: 5", "replicas: 2 => replicas: 1"], risk: reload}
  - {with: search, edit: ["fast => slow"], risk: data-loss, says: storage class}
  - {with: cluster, given: ["imageName => # image"], edit: ["# image => imageName"], risk: data-loss, says: status.image, at: imageName}
  - {with: database, edit: ["owner: wiki => ensure: absent"], risk: data-loss, says: drops the database}
  - {with: database, given: ["Database => Pooler"], remove: database, risk: outage}
  - {with: database, remove: database, risk: reload}
  - {with: bucket, remove: bucket, risk: data-loss, says: it is a bucket}
  - {with: bucket, given: &orphan ["Delete => Orphan"], remove: bucket, risk: none}
  - {with: bucket, given: *orphan, edit: ["Orphan => Delete"], risk: data-loss}

backups:
  - {with: cluster archive, edit: ["enabled: true => enabled: false"], risk: data-loss}
  - {with: cluster archive, remove: archive, risk: data-loss}
  - {with: cluster archive, edit: ["vault => offsite"], risk: reload}
  - {with: archive, edit: ["30d => 7d"], risk: data-loss, at: retentionPolicy}
  - {with: archive, edit: ["30d => 60d"], risk: reload}
  - {with: archive, edit: ["backups/ => other/"], risk: data-loss, at: destinationPath}
  - {with: schedule, remove: schedule, risk: data-loss}
  - {with: schedule, edit: ["false => true"], risk: data-loss, at: suspend}
  - {with: schedule, edit: ["2 * * * => 2 * * 0"], risk: data-loss, says: time between two backups}
  - {with: schedule, edit: ["2 * * * => 2 31 2 *"], risk: data-loss, says: no longer taken}
  - {with: schedule dump, edit: ["nightly => daily", "2 * => 4 *"], risk: reload}
  - {with: schedule, given: ["false => true"], remove: schedule, risk: reload}
  - {with: dump, remove: dump, risk: data-loss}
  - {with: dump, edit: ["false => true"], risk: data-loss}
  - {with: dump, edit: ["16.8 => 18.1"], risk: reload}
  - {with: dump, given: ["pg_dump => psql"], remove: dump, risk: reload}
  - {with: schedule, given: *edb, remove: schedule, risk: data-loss}
  - {with: dump, given: ["batch/v1 => argoproj.io/v1alpha1", "CronJob => CronWorkflow", "nightly => db-backup"], remove: dump, risk: data-loss}
  - {with: web, given: ["DB_HOST, value: orders-rw => USE_WALG_BACKUP, value: 'true'"], edit: ["true => false"], risk: data-loss}
  - {with: web, given: ["DB_HOST, value: orders-rw => SKIP_BACKUP, value: 'true'"], edit: ["true => false"], risk: review}
  - with: cluster
    given: ["enabled: true => enabled: false", "  plugins =>   backup: {retentionPolicy: 30d, barmanObjectStore: {destinationPath: 's3://a'}}\n  plugins"]
    edit: ["30d => 7d"]
    risk: data-loss
    says: the retention is shorter
  - {with: dump, given: ["0 2 * * * => '@daily-random'"], edit: ["daily => weekly"], risk: data-loss}
  - {with: dump, given: ["pg_dump, -f, /out/all.sql => sh, -c, 'pg_dump -f /a.sql; aws s3 cp /a.sql s3://b/'"], edit: ["; aws s3 cp /a.sql s3://b/ => "], risk: data-loss, says: no longer uploaded}
  - {with: dump, given: ["pg_dump, -f, /out/all.sql => sh, -c, 'pg_dump -f /a.sql; aws s3 cp /a.sql s3://b/'"], edit: ["'pg_dump => 'mysqldump x > /b.sql; pg_dump"], risk: review}
  - with: dump
    given:
      - "pg_dump, -f, /out/all.sql] => sh, -c, 'pg_dump -f /out/a.sql; find /out -mtime +30 -delete'], volumeMounts: [{name: out, mountPath: /out}]"
      - "containers: => volumes: [{name: out, persistentVolumeClaim: {claimName: dumps}}]\n          containers:"
    edit: ["+30 => +2"]
    risk: data-loss
  - with: dump
    given: &newest
      - "pg_dump, -f, /out/all.sql] => sh, -c, 'pg_dump -f /out/a.sql; ls -t /out/*.sql | tail -n +8 | xargs rm -f'], volumeMounts: [{name: out, mountPath: /out}]"
      - "containers: => volumes: [{name: out, persistentVolumeClaim: {claimName: dumps}}]\n          containers:"
    edit: ["+8 => +2"]
    risk: data-loss
    says: retention is shorter
  - {with: dump, given: *newest, edit: ["claimName: dumps => claimName: data"], risk: data-loss}
  - {with: dump, given: *newest, edit: ["ls -t /out/*.sql | tail -n +8 | xargs rm -f => aws s3 cp /out/a.sql s3://b/"], risk: review}
  - {with: dump, given: *newest, edit: ["+8 => +31"], risk: reload}
  - {with: dump, given: *newest, edit: ["0 2 * * * => 0 2,14 * * *"], risk: reload}
  - {with: dump, given: *newest, edit: ["ls -t /out/*.sql | tail -n +8 => cd /out; ls | head -n -3"], risk: data-loss}
  - {with: dump, given: *newest, edit: ["ls -t /out/*.sql | tail -n +8 => ls -t /tmp/*.log | tail -n +2"], risk: review}
  - {with: dump, given: *newest, edit: ["ls -t /out/*.sql | tail -n +8 | xargs rm -f => find /out -mtime +1 -delete"], risk: data-loss}
  - {with: dump, given: *newest, edit: ["+8 => +$KEEP"], risk: review}
  - {with: dump, given: *newest, edit: ["ls -t /out/*.sql | tail -n +8 | xargs rm -f => find /out -mtime -30 -delete"], risk: review}
  - {with: dump, given: *newest, edit: ["xargs rm -f => xargs rm -f; find /out -mtime -1 | grep sql"], risk: review}
  - with: dump
    given: &computed
      - "pg_dump, -f, /out/all.sql] => sh, -c, 'N=14; pg_dump -f /out/a.sql; ls -t /out | tail -n +$((N+1)) | xargs rm -f'], volumeMounts: [{name: out, mountPath: /out}]"
      - "containers: => volumes: [{name: out, persistentVolumeClaim: {claimName: dumps}}]\n          containers:"
    edit: ["N=14 => N=2"]
    risk: data-loss
    says: retention is shorter
  - {with: dump, given: *computed, edit: ["N=14 => N=30"], risk: review}
  - {with: dump, given: *computed, edit: ["N+1 =>  2 * $N - 13 "], risk: review}
  - {with: dump, given: *computed, edit: ["N+1 =>  2 * $N - 14 "], risk: data-loss, says: retention is shorter}
  - {with: dump, given: *computed, edit: ["N+1 => N/2"], risk: review}
  - with: dump
    given:
      - "pg_dump, -f, /out/all.sql] => sh, -c, 'pg_dump -f /out/a.sql; find /out -mtime +$DAYS -delete'], volumeMounts: [{name: out, mountPath: /out}]"
      - "containers: => volumes: [{name: out, persistentVolumeClaim: {claimName: dumps}}]\n          containers:"
    edit: ["pg_dump -f => pg_dump -Fc -f"]
    risk: review
  - {with: dump, given: &one ["/out/all.sql => /out/all.sql, -U, app, -vF, c, shop"], edit: ["c, shop => c, postgres"], risk: data-loss, says: no longer covers, at: command}
  - {with: dump, given: *one, edit: ["-U, app, -vF, c, shop => --username, backup, -Fd, --dbname=shop"], risk: review}
  - {with: dump, given: *one, edit: ["c, shop => c, 'postgresql://app:a/b@db:5432/shop?sslmode=require'"], risk: review}
  - {with: dump, given: *one, edit: ["c, shop => c, 'postgresql://app@db/postgres'"], risk: data-loss}
  - {with: dump, given: *one, edit: ["c, shop => c, -d, 'host=db dbname=shop'"], risk: review}
  - {with: dump, given: *one, edit: ["c, shop] => c], env: [{name: PGDATABASE, value: shop}]"], risk: review}
  - {with: dump, given: *one, edit: ["c, shop] => c], env: [{name: PGDATABASE, value: postgres}]"], risk: data-loss}
  - {with: dump, given: *one, edit: ["c, shop] => c], envFrom: [{secretRef: {name: db}}]"], risk: review}
  - {with: dump, given: *one, edit: ["c, shop => c, --schema-only, shop"], risk: data-loss}
  - {with: dump, given: *one, edit: ["pg_dump, => pg_dumpall,", ", -vF, c, shop => "], risk: review}
  - {with: dump, given: ["pg_dump, => pg_dumpall,"], edit: ["pg_dumpall, => pg_dump, -d, shop,"], risk: data-loss}
  - with: dump
    given: &two ["pg_dump, -f, /out/all.sql => sh, -c, 'pg_dump shop | aws s3 cp - s3://b/1; pg_dump crm | aws s3 cp - s3://b/2'"]
    edit: ["; pg_dump crm | aws s3 cp - s3://b/2 => "]
    risk: data-loss
  - {with: dump, given: *two, edit: ["| aws s3 cp - s3://b/1 => > /1.sql", "| aws s3 cp - s3://b/2 => > /2.sql"], risk: data-loss, says: no longer uploaded}
  - {with: dump, given: *two, edit: ["pg_dump shop => pg_dump -Fc crm", "; pg_dump crm => ; pg_dump -Fc shop"], risk: review}
  - {with: dump, given: *two, edit: ["'pg_dump shop => 'for db in shop crm; do pg_dump $db", "pg_dump crm | aws s3 cp - s3://b/2 => done"], risk: review}
  - with: dump
    given: &listed ["pg_dump, -f, /out/all.sql => sh, -c, 'mysqldump -u root -pSecret --databases shop crm > /out/a.sql'"]
    edit: ["shop crm => shop"]
    risk: data-loss
  - {with: dump, given: *listed, edit: ["--databases shop => shop"], risk: data-loss}
  - {with: dump, given: *listed, edit: ["--databases shop crm => --single-transaction -A"], risk: review}
  - {with: dump, given: *listed, edit: ["-u root -pSecret --databases shop crm => --user backup -B -pSecret crm shop"], risk: review}
  - {with: dump, given: *listed, edit: ["--databases shop crm => $OPTIONS shop"], risk: review}
  - {with: dump, given: ["pg_dump, -f => mongodump, --db=shop, -o"], edit: ["--db=shop => --db=admin"], risk: data-loss}
  - {with: dump, given: &uri ["pg_dump, -f => mongodump, '--uri=mongodb://db/shop', -o"], edit: ["db/shop => db/admin"], risk: data-loss}
  - {with: dump, given: *uri, edit: ["'--uri=mongodb://db/shop' => --db=shop"], risk: review}
  - {with: dump, given: *uri, edit: ["db/shop => db/?authSource=admin"], risk: review}
  - with: dump script
    given: &mounted
      - "pg_dump, -f, /out/all.sql] => sh, /s/run.sh], envFrom: [{configMapRef: {name: script}}], volumeMounts: [{name: s, mountPath: /s}]"
      - "containers: => volumes: [{name: s, configMap: {name: script}}]\n          containers:"
    edit: ["pg_dump crm | aws s3 cp - s3://b/1 => echo skipped"]
    risk: data-loss
    says: no longer covers
    at: echo skipped
  - {with: dump script, given: *mounted, edit: ["pg_dump crm => pg_dump -Fc crm"], risk: review}
  - {with: dump script, edit: ["pg_dump crm | aws s3 cp - s3://b/1 => echo skipped"], risk: review}
  - with: dump script
    given: ["all.sql] => all.sql], envFrom: [{configMapRef: {name: script}}]"]
    edit: ["billing => postgres"]
    risk: data-loss
    says: no longer covers
    at: PGDATABASE
  - {with: dump, given: &named ["postgres:16.8 => example.com/db-backup:1.0"], edit: ["pg_dump, -f => echo, -f"], risk: review}
  - {with: dump, given: *named, edit: ["db-backup:1.0 => db-backup:1.1"], risk: reload}
  - {with: dump script, given: *mounted, remove: script, risk: data-loss, says: no longer taken}
  - {with: dump script, given: *mounted, edit: ["postgres:16.8 => postgres:16.9"], remove: script, risk: data-loss}
  - {with: dump script, given: ["all.sql] => all.sql], envFrom: [{configMapRef: {name: script}}]"], remove: script, risk: data-loss}
  - {with: dump script, given: ["all.sql] => all.sql, crm], envFrom: [{configMapRef: {name: script, optional: true}}]"], remove: script, risk: data-loss, says: still reads this ConfigMap}
  - {with: dump script, remove: script, risk: reload}
  - {with: web, given: &days ["DB_HOST, value: orders-rw => BACKUP_KEEP_DAYS, value: '30'"], edit: ["30 => 7"], risk: data-loss}
  - {with: web, given: *days, edit: ["30 => 4w"], risk: data-loss, says: cannot compare the two retentions}
  - {with: web, given: *days, edit: ["30 => 100"], risk: rolling-restart}
  - {with: web, given: ["{labels: {app: web} => {labels: {app: web}, annotations: {backup.velero.io/backup-volumes: files}"], edit: ["backup.velero.io/backup-volumes: files => "], risk: data-loss}
  - {with: velero, edit: [", wiki] => ]"], risk: data-loss, at: includedNamespaces}
  - {with: velero, edit: [", wiki] => , wiki, blog]"], risk: reload}
  - {with: velero, edit: ["ttl => # ttl"], risk: data-loss, says: retention is shorter}
  - {with: volsync, edit: ["14 => 3"], risk: data-loss}
  - {with: volsync, remove: volsync, risk: data-loss}
  - {with: snapshots, remove: snapshots, risk: data-loss}
  - {with: snapshots, edit: ["true => false"], risk: data-loss}
  - {with: snapshots, edit: ["30 2 => 45 3"], risk: reload}
  - {with: zalando, edit: ["Backup: true => Backup: false"], risk: data-loss}
  - {with: percona, edit: ["first => second"], risk: data-loss, says: another destination}
  - {with: percona, edit: ["enabled: true => enabled: false"], risk: data-loss, at: pitr}

pruning:
  - {with: claim, given: &flux ["guard: none => kustomize.toolkit.fluxcd.io/prune: disabled"], remove: claim, risk: none, says: unmanaged}
  - {with: claim, given: &argo ["guard: none => argocd.argoproj.io/sync-options: Prune=false"], remove: claim, risk: none}
  - {with: claim, given: &helm ["guard: none => helm.sh/resource-policy: keep"], remove: claim, risk: data-loss}
  - {with: claim namespace, given: *flux, remove: claim namespace, risk: data-loss}
  - {with: claim namespace, remove: namespace, risk: data-loss, says: such as PersistentVolumeClaim shop/uploads}
  - {with: claim, given: *flux, edit: ["disabled => enabled"], risk: data-loss, at: annotations}
  - {with: claim, edit: ["guard: none => kustomize.toolkit.fluxcd.io/prune: disabled", "uploads => media"], risk: data-loss}
  - {with: claim job flux, given: *flux, remove: claim, risk: none}
  - {with: claim job flux, given: *argo, remove: claim, risk: data-loss}
  - {with: claim job flux, given: &kept ["prune: true => prune: false"], remove: claim, risk: none}
  - {with: claim flux, given: *kept, edit: ["prune: false => prune: true"], risk: data-loss, at: prune}
  - {with: job flux, given: *kept, edit: ["prune: false => prune: true"], risk: reload}
  - {with: claim flux, remove: flux, risk: data-loss}
  - {with: claim flux, given: *kept, remove: flux, risk: none}
  - {with: claim flux, given: ["prune: true => prune: true\n  deletionPolicy: Orphan"], remove: flux, risk: none}
  - {with: claim flux, given: ["prune: true => prune: false\n  deletionPolicy: Delete"], remove: flux, risk: data-loss}
  - {with: claim flux, edit: ["name: store => name: market"], risk: data-loss, says: takes it over first}
  - {with: claim flux, given: *flux, edit: ["name: store => name: market"], risk: reload}
  - {with: claim job argo, remove: claim, risk: data-loss}
  - {with: claim job argo, given: *argo, remove: claim, risk: none}
  - {with: claim job argo, given: *helm, remove: claim, risk: data-loss}
  - {with: claim argo, given: *argo, remove: argo, risk: data-loss, says: Delete=false}
  - {with: claim argo, given: *helm, remove: argo, risk: reload}
  - {with: claim argo, given: ["[resources-finalizer.argocd.argoproj.io] => []"], remove: argo, risk: none}
  - {with: claim argo, edit: ["kubernetes.default.svc => other.example.com"], risk: data-loss, says: another cluster}
  - {with: claim job flux, given: ["guard: none => kustomize.toolkit.fluxcd.io/reconcile: disabled"], remove: claim, risk: data-loss}
  - with: claim job flux
    given: ["guard: none => kustomize.toolkit.fluxcd.io/prune: disabled, kustomize.toolkit.fluxcd.io/ssa: IfNotPresent"]
    remove: claim
    risk: data-loss
    says: kubectl annotate
  - {with: claim flux, given: &suspended ["prune: true => prune: true\n  suspend: true"], remove: flux, risk: none}
  - {with: claim job flux, given: *suspended, remove: claim, risk: data-loss}
  - {with: claim flux, given: *suspended, edit: ["suspend: true => suspend: false"], risk: reload}
  - {with: claim job argo, given: &unpruned ["  destination =>   syncPolicy: {syncOptions: [Prune=false]}\n  destination"], remove: claim, risk: none}
  - {with: claim argo, given: *unpruned, remove: argo, risk: data-loss}
  - {with: claim argo, given: ["  destination =>   syncPolicy: {syncOptions: [Delete=false]}\n  destination"], remove: argo, risk: none}

replacement:
  - {with: cluster flux, edit: &forced ["prune: true => prune: true\n  force: true"], risk: data-loss, says: "`force: true` in Kustomization"}
  - {with: job flux, edit: *forced, risk: reload}
  - {with: cluster flux, given: *forced, edit: ["100 => 200"], risk: data-loss, says: if the operator refuses, at: max_connections}
  - {with: cluster flux, given: *forced, edit: ["17.6 => 17.7", "20Gi => 30Gi", "sales => shop"], risk: rolling-restart}
  - {with: cluster flux, given: *forced, edit: ["force: true => force: false"], risk: reload}
  - {with: cluster flux, given: *forced, edit: ["force: true => force: false", "100 => 200"], risk: data-loss}
  - {with: claim flux, given: *forced, edit: ["force: true => force: false", "fast => slow"], risk: data-loss}
  - {with: claim class flux, given: ["prune: true => force: true", "Expansion: true => Expansion: false"], edit: ["10Gi => 20Gi"], risk: recreate}
  - {with: claim flux, edit: ["guard: none => kustomize.toolkit.fluxcd.io/force: enabled"], risk: data-loss, at: annotations}
  - {with: claim argo, edit: &replaced ["guard: none => argocd.argoproj.io/sync-options: 'Force=true,Replace=true'"], risk: data-loss, says: every sync}
  - {with: claim flux, edit: *replaced, risk: metadata}
  - {with: claim argo, given: *replaced, edit: ["10Gi => 20Gi"], risk: data-loss, says: every sync}
  - {with: claim argo, edit: ["guard: none => argocd.argoproj.io/hook: PreSync"], risk: data-loss, says: every sync}
  - {with: claim argo, edit: ["guard: none => argocd.argoproj.io/sync-options: Replace=true"], risk: metadata}

needs:
  - {with: cluster operator, remove: operator, risk: data-loss, says: the operator of `postgresql.cnpg.io` is removed while Cluster shop/orders}
  - {with: claim operator, remove: operator, risk: reload}
  - {with: cluster operator namespace, given: &system ["{name: shop}} => {name: system}}"], remove: namespace, risk: data-loss, says: is uninstalled}
  - {with: claim operator namespace, given: *system, remove: namespace, risk: reload}
  - {with: cluster operator, edit: ["0.26.0 => 1.0.0"], risk: reload}
  - {with: cluster operator, edit: ["name: platform => name: postgres"], risk: data-loss, says: may delete its CRDs}
  - {with: cluster operator, given: ["chart: cloudnative-pg => chart: plugin-barman-cloud"], remove: operator, risk: data-loss, says: WAL archiving}
  - {with: search operator, given: ["chart: cloudnative-pg => chart: opensearch-operator-crds"], remove: operator, risk: data-loss, says: deletes every object}
  - {with: claim class operator, given: ["chart: cloudnative-pg => chart: aws-ebs-csi-driver"], remove: operator, risk: data-loss, says: the storage driver}
  - {with: claim class operator, given: ["chart: cloudnative-pg => chart: aws-efs-csi-driver"], remove: operator, risk: reload}
  - {with: claim operator, given: ["chart: cloudnative-pg => chart: longhorn", "fast => longhorn"], remove: operator, risk: data-loss}
  - {with: volsync operator, given: ["chart: cloudnative-pg => chart: volsync"], remove: operator, risk: data-loss}
  - {with: volsync login operator, given: ["chart: cloudnative-pg => chart: external-secrets"], remove: operator, risk: data-loss}
  - {with: login operator, given: ["chart: cloudnative-pg => chart: external-secrets"], remove: operator, risk: reload}
  - {with: cluster controller, remove: controller, risk: data-loss, says: merge the removal or migration of what needs it first}
  - {with: cluster controller, edit: ["name: controller => name: manager", "1.31.0 => 1.31.1"], risk: rolling-restart}
  - {with: cluster kustomization flux, edit: ["- https => # https"], risk: data-loss, says: the operator of}
  - {with: cluster kustomization flux, edit: ["v1.31.0 => v1.31.1"], risk: none}
  - {with: cluster operator, edit: ["0.26.0}} => 0.26.0}}\n  values: {crds: {create: false}}"], risk: data-loss, says: values.crds.create}
  - {with: cluster operator, edit: ["0.26.0}} => 0.26.0}}\n  values: {installCRDs: false}"], risk: data-loss}
  - {with: cluster operator, edit: ["0.26.0}} => 0.26.0}}\n  values: {crds: {create: true}}"], risk: reload}
  - {with: claim volume, given: *bound, remove: volume, risk: outage, says: the PersistentVolume `share`}
  - {with: claim class, remove: class, risk: outage, says: the StorageClass `fast`}
  - {with: claim class, given: ["storageClassName: fast => storageClassName: slow"], remove: class, risk: reload}
  - {with: volsync login, remove: login, risk: data-loss, says: the Secret `restic`}
  - {with: volsync login, edit: ["name: restic => name: other"], risk: data-loss}
  - {with: volsync login, edit: ["name: login => name: offsite"], risk: reload}
  - {with: volsync sample, remove: sample, risk: data-loss}
  - {with: volsync sample flux, remove: sample, risk: reload}
  - {with: claim login, remove: login, risk: reload}
  - {with: alerts, remove: alerts, risk: outage, says: no alert is left}
  - {with: alerts, edit: ["Down => Gone"], risk: reload}
  - {with: alerts operator, given: ["cloudnative-pg => kube-prometheus-stack"], remove: alerts, risk: reload}

servers:
  - {with: redis redis-conf, edit: &appends ["appendonly no => appendonly yes"], risk: data-loss, says: CONFIG SET appendonly yes}
  - {with: redis redis-conf, given: ["persistentVolumeClaim: {claimName: queue} => emptyDir: {}"], edit: *appends, risk: reload}
  - {with: redis redis-conf, edit: ["notice => warning"], risk: reload}
  - {with: redis redis-conf, edit: ["save 60 => save 600"], risk: data-loss}
  - {with: redis redis-conf, edit: ["noeviction => allkeys-lru"], risk: data-loss}
  - {with: redis redis-conf, given: ["noeviction => allkeys-lru"], edit: ["lru => lfu"], risk: reload}
  - {with: redis redis-conf, edit: &flag ["--port => --appendonly, 'yes', --port"], risk: data-loss, at: args}
  - {with: redis redis-conf, given: *appends, edit: *flag, risk: review}
  - {with: redis redis-conf, edit: ["--port => --dir, /tmp, --port"], risk: data-loss}
  - {with: redis redis-conf, edit: ["--port => --dir, /data, --port"], risk: review}
  - {with: zalando, edit: ["mode: true => mode: true, maximum_lag_on_failover: 999999999"], risk: data-loss, at: patroni}
  - {with: zalando, edit: ['"16" => "16", parameters: {fsync: "off"}'], risk: data-loss, says: corrupt}
  - {with: zalando, edit: ["mode: true => mode: true, failsafe_mode: true, ttl: 60"], risk: reload}

unknown:
  - {with: mariadb, edit: ["max_connections=100 => max_connections=100\n    sync_binlog=0"], risk: review, says: "`spec.myCnf`"}
  - {with: mariadb, edit: ["memory: 4Gi => memory: 3Gi"], risk: review, at: limits}
  - {with: mariadb, edit: ["size=1G => size=8G"], risk: review}
  - {with: mariadb, edit: ["  storage =>   image: mariadb:10.6\n  storage"], risk: review, at: image}
  - {with: mariadb, edit: ["size=1G => size=2G", "=100 => =200", "Tuned => Made"], risk: reload}
  - {with: mariadb, edit: ["10Gi => 20Gi", "500m => 200m", "2Gi => 1Gi", "memory: 4Gi => memory: 8Gi"], risk: reload}
  - {with: mariadb, edit: ["  storage =>   metrics: {enabled: true}\n  storage"], risk: reload}
  - {with: restic, edit: [', --keep-yearly, "3" => '], risk: review, at: args}
  - {with: restic, edit: ['"7" => "0"'], risk: review}
  - {with: restic, edit: ["/srv/data => /srv/data/logs"], risk: review, at: volumes}
  - {with: restic, edit: ["0.18.0 => 0.17.0"], risk: review}
  - {with: restic, edit: ['"7" => "14"', "0.18.0 => 1.0.0", "0 4 => 30 5"], risk: reload}
  - {with: postgres, edit: ["TZ, value: UTC => POSTGRES_DB, value: other"], risk: review}
  - {with: postgres, edit: ["postgres:16.8 => bitnami/postgresql:16.8"], risk: review}
  - {with: postgres, edit: ["postgres:16.8 => mirror.example.com/library/postgres:16.7", "UTC => CET"], risk: rolling-restart}
  - {with: postgres, edit: ["          env =>           readinessProbe: {tcpSocket: {port: 5432}}\n          env"], risk: rolling-restart}
  - {with: postgres, given: ["replicas: 3 => replicas: 1"], edit: ["replicas: 1 => replicas: 2"], risk: data-loss, says: "separate, empty"}
  - {with: postgres, edit: ["replicas: 3 => replicas: 5"], risk: reload}
  - {with: postgres service, edit: ["{selector: {app: ledger} => {selector: {app: other}"], risk: review}
  - {with: postgres service, edit: ["5432}] => 5432}, {port: 9187}]"], risk: reload}
  - {with: postgres service, remove: service, risk: data-loss, says: selects the pods of a datastore}
  - {with: service, edit: ["app: ledger => app: other"], risk: rolling-restart}
  - {with: cluster, edit: ["  plugins =>   replica: {enabled: true, source: other}\n  plugins"], risk: review}
  - {with: cluster, edit: ['"100" => "50"'], risk: review}
  - {with: cluster, edit: ['"100" => "100", work_mem: 8MB'], risk: reload}
  - {with: redis redis-conf, edit: ["notice => notice\n    unknown-setting 1"], risk: data-loss, says: does not know the effect}
  - {with: claim, edit: ["guard: none => k8up.io/backup: 'false'"], risk: review}
  - {with: claim, edit: ["guard: none => k8up.io/backup: 'true'"], risk: metadata}
  - {with: claim, given: ["guard: none => example.com/backup: daily"], edit: ["example.com/backup: daily => a: b"], risk: review}
  - {with: web, edit: ["Path: /srv => Path: /srv, readOnly: true"], risk: review}
  - {with: web, edit: ["          env =>           args: [rm, -rf, /srv]\n          env"], risk: review}
  - {with: web, edit: ["          env =>           args: [--workers, '4']\n          env"], risk: rolling-restart}
  - {with: web claim, given: ["replicas: 3 => replicas: 1"], edit: ["replicas: 1 => replicas: 2"], risk: data-loss, says: a second pod}
  - {with: claim flux, edit: ["prune: true => prune: true\n  suspend: true"], risk: review}
  - {with: job flux, edit: ["prune: true => prune: true\n  suspend: true"], risk: reload}
  - {with: claim flux, edit: ["prune: true => prune: true\n  interval: 1h\n  dependsOn: [{name: other}]"], risk: reload}
  - {with: claim argo, edit: ["  destination =>   syncPolicy: {automated: {prune: true}}\n  destination"], risk: review}
  - {with: claim argo, edit: ["  destination =>   syncPolicy: {syncOptions: [ServerSideApply=true]}\n  destination"], risk: reload}
  - {with: web, given: ["example.com/web:1.4.0 => example.com/peopledb:1"], edit: ["DB_HOST => WORKERS"], risk: rolling-restart}
  - {with: cluster policy, edit: ["app: web => app: site"], risk: review}
  - {with: cluster policy, edit: ["from: [ => from: [{podSelector: {matchLabels: {app: site}}}, "], risk: reload}
  - {with: web, given: ["example.com/web:1.4.0 => example.com/shop-postgres:1"], edit: ["DB_HOST => PGPORT"], risk: review}
  - with: dump script
    given:
      - 'postgres:16.8", command: [pg_dump, -f, /out/all.sql] => example.com/saver:1", envFrom: [{configMapRef: {name: script}}]'
      - "PGDATABASE: billing => SOURCE: postgres://orders-rw"
    edit: ["2 * * * => 2 * * 0"]
    risk: review
  - {with: dump, given: ["pg_dump, -f => rsync, -a, /in"], edit: ["/in => /in/logs"], risk: review}
  - {with: dump, given: ["pg_dump, -f => notify, backups are late"], edit: ["late => old"], risk: reload}
  - {with: script, given: ["PGDATABASE: billing => PGDATA: /data/a"], edit: ["/data/a => /data/b"], risk: data-loss, says: in another place}
  - {with: restic, given: ["0.18.0 => 28c0295d"], edit: ["28c0295d => 8dc07c15"], risk: reload}
  - {with: web, given: ["          env =>           args: [--store=/srv/a, -v]\n          env"], edit: ["=/srv/a => =/tmp/a"], risk: review}
  - {with: web, given: ["          env =>           args: [--retention=30d, -v]\n          env"], edit: ["30d => 3d"], risk: review}
  - {with: web, given: ["          env =>           args: [--retention=30d, -v]\n          env"], edit: ["30d, -v => 60d, -q"], risk: rolling-restart}
  - {with: mariadb, given: ["  storage =>   image: db:ubi8-10.6-1\n  storage"], edit: ["10.6-1 => 11.4-1"], risk: review}
  - {with: mariadb, given: ["  storage =>   image: db:ubi8-10.6-1\n  storage"], edit: ["10.6-1 => 10.6-2"], risk: reload}
