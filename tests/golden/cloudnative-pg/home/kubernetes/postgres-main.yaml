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
  # The plugin's sidecar mounts this too, at /projected. A pod also starts without the ConfigMap.
  projectedVolumeTemplate:
    sources:
      - configMap:
          name: postgres-main.archive
          items: [{key: sitecustomize.py, path: hagen/sitecustomize.py}]
          optional: true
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
      # Barman's programs load sitecustomize.py from here. It is at the end of this file.
      - name: PYTHONPATH
        value: /projected/hagen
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
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: postgres-main.archive
  namespace: minimal
  labels: {app.kubernetes.io/component: database, app.kubernetes.io/instance: postgres-main, app.kubernetes.io/managed-by: hagen, app.kubernetes.io/name: postgres, app.kubernetes.io/part-of: minimal, hagen.dev/region: home}
  annotations:
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
data:
  sitecustomize.py: |
    """Keeps a failover from waiting for the object store, and a restore from ending early.

    The operator owns restore_command and archive_command, and both end in a Barman program in the plugin's sidecar. Python runs
    this module before each of those programs. If the module is missing or fails, the program runs as usual (F-CN-134).
    """
    import contextlib
    import fcntl
    import os
    import re
    import shutil
    import subprocess
    import sys
    import threading
    import time
    from pathlib import Path
    from typing import IO

    # The seconds for which a standby that has streamed waits for a file.
    FETCH_WAIT = 2
    # The seconds between the starts of two fetches that take longer. The sidecar never collects the process of such a fetch.
    OVERDUE_INTERVAL = 30
    # The seconds for which a primary that has shut down goes on archiving.
    ARCHIVE_WAIT = 10
    # The seconds between two attempts of a restore.
    RETRY_PAUSE = 5

    # Barman's exit statuses.
    FOUND, MISSING, UNREACHABLE, MISUSED = 0, 1, 2, 3
    SEGMENT = re.compile("[0-9A-F]{24}")

    DATA = Path(os.environ["PGDATA"])
    SPOOL = Path(os.environ["SPOOL_DIRECTORY"])
    # Files that were fetched in the background, until PostgreSQL asks for them again.
    FETCHED = SPOOL.with_name("hagen-fetched")
    # Barman's answers since the standby last streamed: a segment and a status in each line. They must outlast the pod.
    ANSWERS = DATA / "pg_wal/archive-answers"


    def log(message: str) -> None:
        # Nobody reads the output of a fetch that is overdue.
        with contextlib.suppress(OSError):
            os.write(2, message.rstrip().encode() + b"\n")


    def run_barman(destination: Path) -> int:
        """Runs the program that Python was about to run, without this module. Its last argument is the destination."""
        environment = {name: value for name, value in os.environ.items() if name != "PYTHONPATH"}
        command = [sys.executable, *sys.argv[:-1], str(destination)]
        result = subprocess.run(command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        if result.stdout:
            log(result.stdout.decode(errors="replace"))
        # A negative status stands for a signal.
        return result.returncode if result.returncode >= 0 else UNREACHABLE


    def fetch_until_answered(name: str, destination: Path) -> int:
        """The operator reports every error as a missing file, which PostgreSQL takes for the end of the WAL (F-PG-22)."""
        while (status := run_barman(destination)) not in (FOUND, MISSING, MISUSED):
            log(f"The restore waits for {name}, and asks the object store again in {RETRY_PAUSE} s.")
            time.sleep(RETRY_PAUSE)
        return status


    def follows_own_primary() -> bool:
        """The first instance of a replica cluster follows another region instead. It needs the archive most when that is lost."""
        return f"host={os.environ['CLUSTER_NAME']}-rw " in (DATA / "override.conf").read_text()


    def is_replaying() -> bool:
        """Whether the newest WAL came from the archive, and the archive may have more."""
        if not ANSWERS.exists():
            return False
        answers = [line.split() for line in ANSWERS.read_text().splitlines()]
        segments = (path for path in (DATA / "pg_wal").iterdir() if SEGMENT.fullmatch(path.name))
        newest = max(segments, key=written_at).name
        # The first 8 digits are the timeline, and the others the position.
        has_ended = any(answer[1:] == [str(MISSING)] and answer[0][8:] > newest[8:] for answer in answers)
        return [newest, str(FOUND)] in answers and not has_ended


    def written_at(segment: Path) -> int:
        try:
            return segment.stat().st_mtime_ns
        except FileNotFoundError:
            # PostgreSQL has just recycled it.
            return 0


    def record_answer(name: str, status: int) -> int:
        if SEGMENT.fullmatch(name):
            with ANSWERS.open("a") as answers:
                answers.write(f"{name} {status}\n")
        return status


    def try_lock(kind: str) -> IO[str] | None:
        """One fetch of each kind runs at a time. The lock ends with the last process that has the file open."""
        lock = (FETCHED / f"{kind}.lock").open("a")
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            lock.close()
            return None
        return lock


    def fetch_in_background(name: str, kind: str) -> None:
        started = time.monotonic()
        # A segment that nobody has asked for again has been streamed since.
        for path in FETCHED.iterdir():
            if kind == "segment" and SEGMENT.fullmatch(path.name):
                path.unlink()

        partial = FETCHED / f"{kind}.partial"
        status = run_barman(partial)
        elapsed = time.monotonic() - started
        if status == FOUND:
            partial.rename(FETCHED / name)
        elif elapsed > FETCH_WAIT:
            time.sleep(max(OVERDUE_INTERVAL - elapsed, 0))
        sys.exit(status)


    def deliver(name: str, destination: Path) -> int:
        shutil.copyfile(FETCHED / name, destination)
        # PostgreSQL asks for the same history several times.
        if SEGMENT.fullmatch(name):
            (FETCHED / name).unlink()
        return record_answer(name, FOUND)


    def fetch_briefly(name: str, destination: Path) -> int:
        """A fetch that takes too long goes on, and a later call delivers its file: a standby asks again every few seconds."""
        # Only this function needs the module, and its import would slow every upload.
        import multiprocessing

        if (FETCHED / name).exists():
            return deliver(name, destination)
        FETCHED.mkdir(exist_ok=True)
        kind, other_kind = ("segment", "history") if SEGMENT.fullmatch(name) else ("history", "segment")
        lock = try_lock(kind)
        if not lock:
            return UNREACHABLE

        fetch = multiprocessing.get_context("fork").Process(target=fetch_in_background, args=(name, kind))
        fetch.start()
        # If a fetch of the other kind is overdue, this one would be late too.
        if try_lock(other_kind):
            fetch.join(FETCH_WAIT)
        if fetch.exitcode is None:
            log(f"The object store has not answered for {name} yet. This standby has streamed, so it goes on without the file.")
            return UNREACHABLE
        return deliver(name, destination) if fetch.exitcode == FOUND else fetch.exitcode


    def fetch_wal(name: str, destination: Path) -> int | None:
        """Returns the exit status, or None if Barman is to run as usual."""
        is_awaited = destination.name in ("RECOVERYXLOG", "RECOVERYHISTORY")
        is_fetched_ahead = destination.is_relative_to(SPOOL)
        if (DATA / "recovery.signal").exists():
            return fetch_until_answered(name, destination) if is_awaited else None
        # pg_rewind and the probes of `hagen recover` have other destinations. standby.signal would not identify a standby,
        # because a promotion removes it before it asks for the last file.
        if not (is_awaited or is_fetched_ahead) or not follows_own_primary():
            return None

        if is_replaying():
            return record_answer(name, run_barman(destination))
        if is_fetched_ahead:
            # The plugin waits for these too. After MISSING it would refuse PostgreSQL's next request.
            return UNREACHABLE
        if SEGMENT.fullmatch(name):
            ANSWERS.unlink(missing_ok=True)
        return fetch_briefly(name, destination)


    def seconds_since_shutdown() -> float:
        """The time since a primary wrote its last checkpoint, if it still waits for its archiver. Otherwise 0."""
        control = DATA / "global/pg_control"
        try:
            is_stopping = "stopping" in (DATA / "postmaster.pid").read_text().split()
            # The state follows the system's identifier and two versions. 1 means "shut down".
            has_shut_down = is_stopping and int.from_bytes(control.read_bytes()[16:20], sys.byteorder) == 1
            return time.time() - control.stat().st_mtime if has_shut_down else 0
        except OSError:
            return 0


    def limit_upload() -> None:
        """No standby is promoted until the primary has ended. It keeps the rest of its WAL, and archives that at its next start."""
        while seconds_since_shutdown() < ARCHIVE_WAIT:
            time.sleep(0.5)
        log(f"PostgreSQL shut down more than {ARCHIVE_WAIT} s ago. This instance archives the file when it starts again.")
        os._exit(UNREACHABLE)


    def main() -> None:
        program = Path(sys.argv[0]).name
        if program == "barman-cloud-wal-archive":
            threading.Thread(target=limit_upload, daemon=True).start()
        elif program == "barman-cloud-wal-restore":
            status = fetch_wal(sys.argv[-2], Path(sys.argv[-1]))
            if status is not None:
                # Python is still starting, and would turn sys.exit into a fatal error.
                os._exit(status)


    main()
