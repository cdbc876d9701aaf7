# The verdicts are those of node loss, zone loss and data corruption, with an RTO and an RPO of 2 h.
# `objects` continues the text of the parts in `with`.
parts:
  xtradb: |
    ---
    apiVersion: pxc.percona.com/v1
    kind: PerconaXtraDBCluster
    metadata: {name: db}
    spec:
      pause: false
      haproxy: {enabled: true, size: 2}
      pxc:
        size: 3
        affinity: {antiAffinityTopologyKey: topology.kubernetes.io/zone}
        volumeSpec: {persistentVolumeClaim: {}}
  psmdb: |
    ---
    apiVersion: psmdb.percona.com/v1
    kind: PerconaServerMongoDB
    metadata: {name: db}
    spec:
      sharding: {enabled: false, configsvrReplSet: {size: 1, volumeSpec: {persistentVolumeClaim: {}}}}
      replsets:
        - name: rs0
          size: 3
          affinity: {antiAffinityTopologyKey: topology.kubernetes.io/zone}
          volumeSpec: {persistentVolumeClaim: {}}
  mariadb: |
    ---
    apiVersion: k8s.mariadb.com/v1alpha1
    kind: MariaDB
    metadata: {name: db}
    spec:
      replicas: 3
      galera: {enabled: true}
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app.kubernetes.io/instance: db}}}
  innodb: |
    ---
    apiVersion: mysql.oracle.com/v2
    kind: InnoDBCluster
    metadata: {name: db}
    spec:
      instances: 3
      router: {instances: 2}
      podSpec:
        topologySpreadConstraints:
          - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {component: mysqld}}}
  dragonfly: |
    ---
    apiVersion: dragonflydb.io/v1alpha1
    kind: Dragonfly
    metadata: {name: db}
    spec:
      replicas: 2
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app: db}}}
  wiki: |
    ---
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: wiki, creationTimestamp: "2026-12-01T12:00:00Z"}
    spec:
      selector: {matchLabels: {app: wiki}}
      template:
        metadata: {labels: {app: wiki}}
        spec:
          containers: [{name: main, image: "wiki:1", volumeMounts: [{name: pages, mountPath: /pages}]}]
          volumes: [{name: pages, persistentVolumeClaim: {claimName: pages}}]
    ---
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: {name: pages, labels: {saved: "yes"}}
    spec: {accessModes: [ReadWriteOnce], storageClassName: fast}
  members: |
    ---
    apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: db}
    spec:
      replicas: 3
      selector: {matchLabels: {app: db}}
      volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce]}}]
      template:
        metadata: {labels: {app: db}}
        spec:
          affinity:
            podAntiAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - {topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app: db}}}
          containers:
            - name: main

operators:
  pxc.percona.com/PerconaXtraDBCluster:
    with: [xtradb]
    objects: ""
    sound: holds holds fails
    edits:
      - ["topology.kubernetes.io/zone", "kubernetes.io/hostname", holds fails fails]
      - ["size: 3", "size: 1", holds-if fails fails]
      - ["pause: false", "pause: true", fails fails fails]
      - ["size: 2", "size: 2, nodeSelector: {topology.kubernetes.io/zone: a}", holds fails fails]
      - ["size: 3", "size: many", unknown unknown fails]
      - ["spec:", "status: {pxc: {ready: 2}}\nspec:", holds-if fails fails]
  psmdb.percona.com/PerconaServerMongoDB:
    with: [psmdb]
    objects: ""
    sound: holds-if holds-if fails
    edits:
      - ["topology.kubernetes.io/zone", "kubernetes.io/hostname", holds-if fails fails]
      - ["enabled: false", "enabled: true", holds-if fails fails]
      - ["name: rs0", "arbiter: {enabled: true}", holds-if unknown fails]
      - ["name: rs0", "hidden: {enabled: true, size: 2}", holds-if unknown fails]
      - ["name: rs0", "hidden: {enabled: false, size: 2}", holds-if holds-if fails]
  mysql.oracle.com/InnoDBCluster:
    with: [innodb]
    objects: ""
    sound: holds holds fails
    edits:
      - ["instances: 3", "edition: community", holds-if fails fails]
      - ["component: mysqld", "component: mysqlrouter", holds-if fails fails]
      - ["instances: 2", "podSpec: {nodeSelector: {topology.kubernetes.io/zone: a}}", holds fails fails]
  dragonflydb.io/Dragonfly:
    with: [dragonfly]
    objects: |2
        snapshot: {cron: 0 * * * *, persistentVolumeClaimSpec: {}}
    sound: holds-if holds-if fails
    edits:
      - ["replicas: 2", "replicas: 1", holds-if fails fails]
      - ["topology.kubernetes.io/zone", "kubernetes.io/hostname", holds-if fails fails]
  mongodbcommunity.mongodb.com/MongoDBCommunity:
    objects: |2
      ---
      apiVersion: mongodbcommunity.mongodb.com/v1
      kind: MongoDBCommunity
      metadata: {name: db}
      spec:
        members: 3
        statefulSet:
          spec:
            template:
              spec:
                topologySpreadConstraints:
                  - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app: db-svc}}}
    sound: holds-if holds-if fails
    edits:
      - ["topology.kubernetes.io/zone", "kubernetes.io/hostname", holds-if fails fails]
  k8s.mariadb.com/MariaDB:
    with: [mariadb]
    objects: ""
    sound: holds holds fails
    edits:
      - ["app.kubernetes.io/instance: db", "app: other", holds-if fails fails]
      - ["galera", "replication", holds-if holds-if fails]
      - ["enabled: true", "enabled: false", holds-if fails fails]
      - ["enabled: true", "enabled: true, primary: {autoFailover: false}", holds-if holds-if fails]
  elasticsearch.k8s.elastic.co/Elasticsearch:
    objects: |2
      ---
      apiVersion: elasticsearch.k8s.elastic.co/v1
      kind: Elasticsearch
      metadata: {name: db}
      spec: {nodeSets: [{name: all, count: 3, zoneAwareness: {}}]}
    sound: holds-if unknown fails
    edits:
      - ["zoneAwareness", "config", holds-if fails fails]
      - ["count: 3", "count: 1, podTemplate: {spec: {volumes: [{name: elasticsearch-data, emptyDir: {}}]}}", fails fails fails]
  rabbitmq.com/RabbitmqCluster:
    objects: |2
      ---
      apiVersion: rabbitmq.com/v1beta1
      kind: RabbitmqCluster
      metadata: {name: db}
      spec: {replicas: 3}
    sound: holds-if unknown fails
    edits:
      - ["replicas: 3", "image: rabbitmq", holds-if fails fails]
      - ["replicas: 3", "persistence: {storage: 0}", fails fails fails]
  kafka.strimzi.io/Kafka:
    objects: |2
      ---
      apiVersion: kafka.strimzi.io/v1
      kind: Kafka
      metadata: {name: db}
      spec: {kafka: {}}
      ---
      apiVersion: kafka.strimzi.io/v1
      kind: KafkaNodePool
      metadata: {name: all, labels: {strimzi.io/cluster: db}}
      spec:
        replicas: 3
        storage: {type: jbod, volumes: [{type: persistent-claim}]}
        template:
          pod:
            topologySpreadConstraints:
              - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {strimzi.io/cluster: db}}}
      ---
      apiVersion: kafka.strimzi.io/v1
      kind: KafkaTopic
      metadata: {name: orders, labels: {strimzi.io/cluster: db}}
      spec: {replicas: 2}
    sound: holds-if unknown fails
    edits:
      - ["replicas: 2", "replicas: 1", holds-if fails fails]
      - ["persistent-claim", "ephemeral", unknown unknown fails]
      - ["topology.kubernetes.io/zone", "kubernetes.io/hostname", holds-if fails fails]

backups:
  volsync.backube/ReplicationSource:
    with: [wiki]
    objects: |2
      ---
      apiVersion: volsync.backube/v1alpha1
      kind: ReplicationSource
      metadata: {name: copy}
      spec: {sourcePVC: pages, paused: false, trigger: {schedule: 0 * * * *}, restic: {retain: {daily: 7}}}
      status: {lastSyncTime: "2026-12-01T11:30:00Z"}
    sound: holds unknown holds-if
    edits:
      - ["T11:30", "T05:30", holds fails fails]
      - ["restic", "rsync", holds fails fails]
      - ["paused: false", "paused: true", holds fails fails]
      - ["lastSyncTime", "nextSyncTime", holds fails fails]
      - ["sourcePVC: pages", "sourcePVC: other", holds fails fails]
      - ["trigger: {", "trigger: {manual: once, ", holds unknown unknown]
  k8up.io/Schedule:
    with: [wiki]
    objects: |2
      ---
      apiVersion: k8up.io/v1
      kind: Schedule
      metadata: {name: copy}
      spec: {backend: {s3: {bucket: copies}}, backup: {schedule: "@hourly-random"}}
      ---
      apiVersion: k8up.io/v1
      kind: Backup
      metadata: {name: copy-1, creationTimestamp: "2026-12-01T11:30:00Z", ownerReferences: [{name: copy}]}
      status: {conditions: [{type: Completed, status: "True", reason: Succeeded}]}
    sound: holds holds-if holds-if
    edits:
      - ["Succeeded", "Failed", holds fails fails]
      - ["hourly", "daily", holds fails fails]
      - ["labels: {saved: \"yes\"}", "annotations: {k8up.io/backup: \"false\"}", holds fails fails]
      - ["s3: {bucket: copies}", "local: {}", holds unknown holds-if]
  snapshot.storage.k8s.io/VolumeSnapshot:
    with: [wiki]
    objects: |2
      ---
      apiVersion: snapshot.storage.k8s.io/v1
      kind: VolumeSnapshot
      metadata: {name: copy}
      spec: {source: {persistentVolumeClaimName: pages}}
      status: {creationTime: "2026-12-01T11:30:00Z"}
    sound: holds unknown unknown
    edits:
      - ["creationTime:", "error:", holds fails fails]
  snapscheduler.backube/SnapshotSchedule:
    with: [wiki]
    objects: |2
      ---
      apiVersion: snapscheduler.backube/v1
      kind: SnapshotSchedule
      metadata: {name: copy}
      spec: {schedule: "@hourly", claimSelector: {matchLabels: {saved: "yes"}}}
      status: {lastSnapshotTime: "2026-12-01T12:00:00Z"}
      ---
      apiVersion: snapshot.storage.k8s.io/v1
      kind: VolumeSnapshot
      metadata: {name: copy-1, creationTimestamp: "2026-12-01T11:30:00Z", labels: {snapscheduler.backube/schedule: copy}}
      spec: {source: {persistentVolumeClaimName: pages}}
      status: {readyToUse: true}
    sound: holds unknown holds-if
    edits:
      - ["matchLabels: {saved", "matchLabels: {other", holds fails fails]
      - ["readyToUse: true", "error: {message: no class}", holds fails fails]
      - ["readyToUse: true", "readyToUse: false", holds unknown unknown]
      - ["ClaimName: pages", "ClaimName: other", holds unknown unknown]
      - ["T11:30", "T05:30", holds fails fails]
  pxc.percona.com/PerconaXtraDBCluster:
    with: [xtradb]
    objects: |2
        backup:
          pitr: {enabled: true}
          schedule: [{schedule: 0 3 * * *, keep: 5, storageName: far}]
          storages: {far: {s3: {bucket: copies, region: eu-west-1}}}
    sound: holds holds holds-if
    edits:
      - ["pitr: {enabled: true}", "pitr: {}", holds holds fails]
      - ["topology.kubernetes.io/zone", "kubernetes.io/hostname", holds holds-if holds-if]
  psmdb.percona.com/PerconaServerMongoDB:
    with: [psmdb]
    objects: |2
        backup:
          enabled: true
          tasks: [{enabled: true, schedule: 0 * * * *, storageName: far}]
          storages: {far: {s3: {bucket: copies, region: eu-west-1}}}
    sound: holds-if holds-if holds-if
    edits:
      - ["[{enabled: true, ", "[{", holds-if holds-if fails]
  pxc.percona.com/PerconaXtraDBClusterBackup:
    with: [xtradb]
    objects: |2
      ---
      apiVersion: pxc.percona.com/v1
      kind: PerconaXtraDBClusterBackup
      metadata: {name: run, creationTimestamp: "2026-12-01T11:30:00Z"}
      spec: {pxcCluster: db, storageName: far}
      status: {state: Succeeded}
    sound: holds holds unknown
    edits:
      - ["Succeeded", "Failed", holds holds fails]
  psmdb.percona.com/PerconaServerMongoDBBackup:
    with: [psmdb]
    objects: |2
      ---
      apiVersion: psmdb.percona.com/v1
      kind: PerconaServerMongoDBBackup
      metadata: {name: run, creationTimestamp: "2026-12-01T11:30:00Z"}
      spec: {clusterName: db, storageName: far}
      status: {state: ready}
    sound: holds-if holds-if unknown
    edits:
      - ["ready", "error", holds-if holds-if fails]
  mysql.oracle.com/MySQLBackup:
    with: [innodb]
    objects: |2
      ---
      apiVersion: mysql.oracle.com/v2
      kind: MySQLBackup
      metadata: {name: run, creationTimestamp: "2026-12-01T11:30:00Z"}
      spec: {clusterName: db, backupProfileName: far}
      status: {status: Completed}
    sound: holds holds unknown
    edits:
      - ["Completed", "Error", holds holds fails]
  mysql.oracle.com/InnoDBCluster:
    with: [innodb]
    objects: |2
        backupSchedules: [{name: hourly, schedule: 0 * * * *, backupProfileName: far}]
        backupProfiles: [{name: far, dumpInstance: {storage: {s3: {bucketName: copies}}}}]
    sound: holds holds holds-if
    edits:
      - ["name: hourly", "enabled: false", holds holds fails]
      - ["ProfileName: far", "ProfileName: other", holds holds unknown]
      - ["ProfileName: far", "Profile: {dumpInstance: {storage: {s3: {bucketName: copies}}}}", holds holds holds-if]
      - ["ProfileName: far", "Profile: {dumpInstance: {dumpOptions: {includeSchemas: [audit]}}}", holds holds unknown]
      - ["dumpInstance", "snapshot", holds holds unknown]
      - ["topology.kubernetes.io/zone", "kubernetes.io/hostname", holds holds-if holds-if]
  dragonflydb.io/Dragonfly:
    with: [dragonfly]
    objects: |2
        args: []
        snapshot: {cron: 0 * * * *, dir: "s3://copies"}
    sound: holds-if holds-if holds-if
    edits:
      - ["s3://copies", "/data", holds-if holds-if fails]
      - ["cron: 0 * * * *, ", "", holds-if holds-if unknown]
      - ["args: []", "args: [--dbfilename=]", holds-if holds-if unknown]
  k8s.mariadb.com/Backup:
    with: [mariadb]
    objects: |2
      ---
      apiVersion: k8s.mariadb.com/v1alpha1
      kind: Backup
      metadata: {name: copy}
      spec: {mariaDbRef: {name: db}, schedule: {cron: 0 * * * *, suspend: false}, storage: {s3: {bucket: copies}}}
    sound: holds holds holds-if
    edits:
      - ["suspend: false", "suspend: true", holds holds fails]
  k8s.mariadb.com/PhysicalBackup:
    with: [mariadb]
    objects: |2
      ---
      apiVersion: k8s.mariadb.com/v1alpha1
      kind: PhysicalBackup
      metadata: {name: copy}
      spec: {mariaDbRef: {name: db}, schedule: {cron: 0 * * * *, suspend: false}, storage: {s3: {bucket: copies}}}
    sound: holds holds holds-if
    edits:
      - ["suspend: false", "suspend: true", holds holds fails]

drivers:
  driver.longhorn.io:
    with: [wiki]
    objects: |2
      ---
      apiVersion: storage.k8s.io/v1
      kind: StorageClass
      metadata: {name: fast}
      provisioner: driver.longhorn.io
      parameters: {numberOfReplicas: "3"}
      ---
      apiVersion: longhorn.io/v1beta2
      kind: Volume
      metadata: {name: sick, namespace: longhorn-system}
      spec: {numberOfReplicas: 3}
      status: {robustness: degraded}
      ---
      apiVersion: longhorn.io/v1beta2
      kind: Replica
      metadata: {name: n1, namespace: longhorn-system}
      spec: {volumeName: other, nodeID: n1, healthyAt: "2026-11-01T00:00:00Z", failedAt: ""}
      ---
      apiVersion: longhorn.io/v1beta2
      kind: Replica
      metadata: {name: n2, namespace: longhorn-system}
      spec: {volumeName: other, nodeID: n2, healthyAt: "2026-11-01T00:00:00Z", failedAt: "2026-11-02T00:00:00Z"}
    sound: holds unknown fails
    edits:
      - ["\"3\"", "\"1\"", fails fails fails]
      - ["numberOfReplicas: \"3\"", "fsType: ext4", unknown unknown fails]
      - ["storageClassName: fast", "volumeName: sick", unknown unknown fails]
      - ["storageClassName: fast", "volumeName: other", fails fails fails]
      - ["storageClassName: fast", "storageClassName: longhorn", unknown unknown fails]
  rbd.csi.ceph.com:
    with: [wiki]
    objects: |2
      ---
      apiVersion: storage.k8s.io/v1
      kind: StorageClass
      metadata: {name: fast}
      provisioner: rook-ceph.rbd.csi.ceph.com
      parameters: {pool: blocks}
      ---
      apiVersion: ceph.rook.io/v1
      kind: CephBlockPool
      metadata: {name: blocks, namespace: rook-ceph}
      spec: {failureDomain: zone, replicated: {size: 3}}
    sound: holds holds fails
    edits:
      - ["Domain: zone", "Domain: host", holds unknown fails]
      - ["Domain: zone", "Domain: osd", unknown unknown fails]
      - ["size: 3", "size: 1", fails fails fails]
      - ["pool: blocks", "pool: other", unknown unknown fails]
  cephfs.csi.ceph.com:
    with: [wiki]
    objects: |2
      ---
      apiVersion: storage.k8s.io/v1
      kind: StorageClass
      metadata: {name: fast}
      provisioner: rook-ceph.cephfs.csi.ceph.com
      parameters: {fsName: files}
      ---
      apiVersion: ceph.rook.io/v1
      kind: CephFilesystem
      metadata: {name: files, namespace: rook-ceph}
      spec: {metadataPool: {replicated: {size: 3}}, dataPools: [{replicated: {size: 2}}]}
    sound: holds unknown fails
    edits:
      - ["size: 2", "size: 1", fails fails fails]

engines:
  mongodb:
    with: [members]
    objects: |2
                image: mongo:7
                ports: [{containerPort: 27017}]
                volumeMounts: [{name: data, mountPath: /data/db}]
                args: [--replSet, main]
    sound: holds-if holds-if fails
    edits:
      - ["--replSet", "--quiet", holds-if unknown fails]
      - ["topology.kubernetes.io/zone", "kubernetes.io/hostname", holds-if fails fails]
  mariadb:
    with: [members]
    objects: |2
                image: bitnami/mariadb-galera:11
                ports: [{containerPort: 3306}]
                volumeMounts: [{name: data, mountPath: /bitnami/mariadb}]
                env: [{name: MARIADB_GALERA_CLUSTER_ADDRESS, value: "gcomm://db"}]
    sound: holds holds fails
    edits:
      - ["ADDRESS", "NAME", holds-if unknown fails]
  etcd:
    with: [members]
    objects: |2
                image: etcd:3.6
                ports: [{containerPort: 2379}]
                volumeMounts: [{name: data, mountPath: /var/lib/etcd}]
                args: [--initial-cluster=$(PEERS)]
    sound: holds holds fails
    edits:
      - ["cluster=", "cluster-token=", holds-if unknown fails]
      - ["topology.kubernetes.io/zone", "kubernetes.io/hostname", holds fails fails]
  zookeeper:
    with: [members]
    objects: |2
                image: zookeeper:3.9
                ports: [{containerPort: 2181}]
                volumeMounts: [{name: data, mountPath: /data}]
                env: [{name: ZOO_SERVERS, value: $(PEERS)}]
    sound: holds holds fails
    edits:
      - ["replicas: 3", "replicas: 2", holds-if unknown fails]
  vault:
    with: [members]
    objects: |2
                image: hashicorp/vault:1.20
                ports: [{containerPort: 8200}]
                volumeMounts: [{name: data, mountPath: /vault/data}]
                env: [{name: VAULT_LOCAL_CONFIG, value: '{"storage": {"raft": {}}}'}]
    sound: holds holds fails
    edits:
      - ["topology.kubernetes.io/zone", "kubernetes.io/hostname", holds fails fails]
      - ["replicas: 3", "replicas: 1", fails fails fails]
      - ["\"raft\": {}}", "\"file\": {}}, \"seal\": {\"awskms\": {}}", holds-if unknown fails]
