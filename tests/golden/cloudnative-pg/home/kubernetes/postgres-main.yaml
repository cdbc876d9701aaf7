# PostgreSQL, run by the CloudNativePG operator. Procedures: home/cloudnative-pg/main/README.md
# Deleting this Cluster deletes its volumes.
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata:
  name: postgres-main
  namespace: minimal
  labels: {app.kubernetes.io/component: database, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: postgres, app.kubernetes.io/part-of: minimal, hagen.dev/region: home}
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  instances: 3
  imageName: ghcr.io/cloudnative-pg/postgresql:17.12-standard-trixie
  storage:
    size: '20Gi'
  resources: {requests: {cpu: '500m', memory: '1Gi'}, limits: {memory: '1Gi'}}
  inheritedMetadata:
    labels: {app.kubernetes.io/part-of: minimal, hagen.dev/region: home}
  postgresql:
    parameters:
      archive_timeout: '120s'
      max_slot_wal_keep_size: '4GB'
    synchronous:
      method: any
      number: 1
      # Without standbys the primary goes on alone.
      dataDurability: preferred
      # Promote only a standby that is known to have every confirmed commit.
      failoverQuorum: true
  # By default the operator only prefers different nodes, and members may share a zone.
  affinity:
    podAntiAffinityType: required
    topologyKey: topology.kubernetes.io/zone
  # The operator's defaults wait up to an hour for a primary that hangs.
  switchoverDelay: 60
  smartShutdownTimeout: 15
  stopDelay: 120
  primaryUpdateMethod: switchover
  plugins:
    - name: barman-cloud.cloudnative-pg.io
      isWALArchiver: true
      parameters:
        barmanObjectName: postgres-main
        serverName: home
  # Only a Cluster without volumes reads this.
  bootstrap:
    initdb:
      database: minimal
      owner: minimal
      secret:
        name: postgres-main-app
      localeCollate: C.UTF-8
      localeCType: C.UTF-8
      postInitApplicationSQL:
        - 'GRANT CONNECT ON DATABASE postgres TO "minimal"'
        - 'GRANT CONNECT ON DATABASE "minimal" TO PUBLIC'
        - |
          CREATE FUNCTION pg_catalog.hagen_archive_guard() RETURNS event_trigger
          LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS '
          DECLARE
            is_superuser boolean := (SELECT rolsuper FROM pg_roles WHERE rolname = session_user);
          BEGIN
            FOR attempt IN 0..60 LOOP
              PERFORM pg_stat_clear_snapshot();
              IF (pg_stat_file(''.check-empty-wal-archive'', true)).size IS NULL
                  OR (SELECT archived_count > 0 FROM pg_stat_archiver) THEN
                IF pg_try_advisory_xact_lock(hashtext(''hagen_archive_guard'')) THEN
                  DROP EVENT TRIGGER IF EXISTS hagen_archive_guard;
                  DROP FUNCTION IF EXISTS pg_catalog.hagen_archive_guard();
                END IF;
                RETURN;
              END IF;
              IF is_superuser THEN RETURN; END IF;
              IF attempt = 0 THEN PERFORM pg_switch_wal(); END IF;
              PERFORM pg_sleep(1);
            END LOOP;
            RAISE ''this database is new and empty, and its archive holds another one or cannot be written''
              USING HINT = ''To get the other back, use hagen recover plan --restore. To start empty, raise backup.generation.'';
          END'
        - CREATE EVENT TRIGGER hagen_archive_guard ON ddl_command_start EXECUTE FUNCTION pg_catalog.hagen_archive_guard()
---
apiVersion: barmancloud.cnpg.io/v1
kind: ObjectStore
metadata:
  name: postgres-main
  namespace: minimal
  labels: {app.kubernetes.io/component: database, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: postgres, app.kubernetes.io/part-of: minimal, hagen.dev/region: home}
  annotations:
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  retentionPolicy: '30d'
  configuration:
    destinationPath: s3://my-backups/minimal/cloudnative-pg/postgres-main
    s3Credentials:
      accessKeyId:
        name: backup-store
        key: access-key
      secretAccessKey:
        name: backup-store
        key: secret-key
    data: {compression: snappy}
    # Barman starts one Python process for each WAL file, so a restore fetches several at once. A higher number would slow a
    # failover, because a standby starts as many processes each time that it looks for the end of the archive.
    wal: {compression: zstd, maxParallel: 4}
  instanceSidecarConfiguration:
    resources: {requests: {cpu: 100m, memory: 128Mi}}
    env:
      - name: AWS_DEFAULT_REGION
        value: eu-central-1
---
apiVersion: postgresql.cnpg.io/v1
kind: ScheduledBackup
metadata:
  name: postgres-main
  namespace: minimal
  labels: {app.kubernetes.io/component: job, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: barman, app.kubernetes.io/part-of: minimal, hagen.dev/region: home}
spec:
  cluster:
    name: postgres-main
  # Six fields: seconds come first.
  schedule: '0 0 2,14 * * *'
  immediate: true
  target: prefer-standby
  backupOwnerReference: cluster
  # The default method is the deprecated built-in one.
  method: plugin
  pluginConfiguration: {name: barman-cloud.cloudnative-pg.io}
---
apiVersion: postgresql.cnpg.io/v1
kind: Pooler
metadata:
  name: postgres-main-pool
  namespace: minimal
  labels: {app.kubernetes.io/component: pool, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: pgbouncer, app.kubernetes.io/part-of: minimal, hagen.dev/region: home}
spec:
  cluster:
    name: postgres-main
  instances: 3
  # No surge: each pool opens its share of max_connections.
  deploymentStrategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}
  pgbouncer:
    poolMode: session
    parameters:
      default_pool_size: '25'
      max_db_connections: '25'
      max_client_conn: '500'
      # Without these, the pool waits for minutes for a primary whose node lost power.
      server_connect_timeout: '5'
      server_login_retry: '1'
      tcp_keepidle: '10'
      tcp_keepintvl: '5'
      tcp_keepcnt: '3'
      tcp_user_timeout: '15000'
  # A pool that loses its power closes no connection. This way, a lost zone takes only the pool of its own clients.
  serviceTemplate:
    spec:
      trafficDistribution: PreferSameZone
  template:
    metadata:
      labels: {app.kubernetes.io/part-of: minimal, hagen.dev/region: home}
    spec:
      containers:
        - name: pgbouncer
          image: ghcr.io/cloudnative-pg/pgbouncer:1.26.1
          resources: {requests: {cpu: '100m', memory: '128Mi'}, limits: {memory: '128Mi'}}
      tolerations:
        - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
        - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule, nodeTaintsPolicy: Honor, labelSelector: {matchLabels: {cnpg.io/poolerName: postgres-main-pool}}, matchLabelKeys: [pod-template-hash]}
        - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, nodeTaintsPolicy: Honor, labelSelector: {matchLabels: {cnpg.io/poolerName: postgres-main-pool}}, matchLabelKeys: [pod-template-hash]}
---
# The operator creates budgets for the members, but none for the pool.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: postgres-main-pool
  namespace: minimal
  labels: {app.kubernetes.io/component: pool, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: pgbouncer, app.kubernetes.io/part-of: minimal, hagen.dev/region: home}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {cnpg.io/poolerName: postgres-main-pool}
---
# Port 8000 is a member's status. Ports 443 and 6443 lead to the Kubernetes API, which no peer matches on every network plugin.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: postgres-main
  namespace: minimal
  labels: {app.kubernetes.io/component: database, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: postgres, app.kubernetes.io/part-of: minimal, hagen.dev/region: home}
  annotations:
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/component: database, cnpg.io/cluster: postgres-main}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{protocol: TCP, port: 5432}, {protocol: TCP, port: 8000}]
      from:
        - {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: cnpg-system}}}
    - ports: [{protocol: TCP, port: 5432}, {protocol: TCP, port: 8000}]
      from:
        - {podSelector: {matchLabels: {app.kubernetes.io/component: database, cnpg.io/cluster: postgres-main}}}
    - ports: [{protocol: TCP, port: 5432}]
      from:
        - {podSelector: {matchLabels: {cnpg.io/poolerName: postgres-main-pool}}}
    - ports: [{protocol: TCP, port: 5432}]
      from:
        - {podSelector: {matchLabels: {app.kubernetes.io/component: job, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/name: test-restore, app.kubernetes.io/part-of: minimal}}}
  egress:
    - ports: [{protocol: TCP, port: 443}, {protocol: TCP, port: 6443}]
    - ports: [{protocol: TCP, port: 443}]
      to:
        - {ipBlock: {cidr: '0.0.0.0/0'}}
        - {ipBlock: {cidr: '::/0'}}
        - {ipBlock: {cidr: '10.0.0.0/8'}}
        - {ipBlock: {cidr: '172.16.0.0/12'}}
        - {ipBlock: {cidr: '192.168.0.0/16'}}
        - {ipBlock: {cidr: '100.64.0.0/10'}}
        - {ipBlock: {cidr: 'fc00::/7'}}
    - ports: [{protocol: TCP, port: 5432}, {protocol: TCP, port: 8000}]
      to:
        - {podSelector: {matchLabels: {cnpg.io/cluster: postgres-main}, matchExpressions: [{key: cnpg.io/poolerName, operator: DoesNotExist}]}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: postgres-main-pool
  namespace: minimal
  labels: {app.kubernetes.io/component: pool, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: pgbouncer, app.kubernetes.io/part-of: minimal, hagen.dev/region: home}
spec:
  podSelector:
    matchLabels: {cnpg.io/poolerName: postgres-main-pool}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{protocol: TCP, port: 5432}]
      from:
        - {podSelector: {matchLabels: {app.kubernetes.io/component: service, app.kubernetes.io/name: api, app.kubernetes.io/part-of: minimal}}}
  egress:
    - ports: [{protocol: TCP, port: 5432}]
      to:
        - {podSelector: {matchLabels: {cnpg.io/cluster: postgres-main}, matchExpressions: [{key: cnpg.io/poolerName, operator: DoesNotExist}]}}
    - ports: [{protocol: TCP, port: 443}, {protocol: TCP, port: 6443}]
