# Patroni reads `bootstrap.dcs` only when it creates a cluster (F-PT-11). This pod merges later changes into the running cluster.
# It is not ready while a value is rejected, and its log says why. Clients, failovers and restores do not depend on it.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: postgres-main.settings
  namespace: store
  labels:
    app.kubernetes.io/component: settings
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: patroni-settings
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: postgres-main.settings
  namespace: store
  labels:
    app.kubernetes.io/component: settings
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: patroni-settings
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
    kustomize.toolkit.fluxcd.io/substitute: disabled
data:
  settings.sh: |
    #!/bin/sh
    # Merges bootstrap.dcs of patroni.yml into the dynamic configuration of the running cluster. It restarts nothing.
    #
    #   settings.sh       changes only the keys that the blueprint has changed since the last merge
    #   --overwrite       also resets or removes the keys that somebody has set by hand
    #   --dry-run         makes the same checks, says what it would change, and changes nothing
    #   --config FILE     reads another patroni.yml; - is the standard input
    #   --previous FILE   the patroni.yml that was installed before, for a cluster that has no record of a merge yet
    #   --watch FILE      keeps running, and merges every change of patroni.yml; FILE exists while no value is rejected
    #
    # It never changes a pause, the role of the region, or what a recovery or a restore has set. On a host, run it as root.
    # Exit status 1: failed. 2: wrong usage. 3: a value is rejected; the other values are merged.
    set -eu

    # The comment at the top of this file is the help text. The shell reads it itself, so --help needs no program.
    usage() {
        while IFS= read -r help_line; do
            case $help_line in
                '#!'* | '# shellcheck '*) ;;
                '#') echo ;;
                '# '*) printf '%s\n' "${help_line#??}" ;;
                *) break ;;
            esac
        done <"$0"
    }
    misused() { printf '%s: %s; see --help for the usage\n' "${0##*/}" "$*" >&2; exit 2; }
    # Look for --help first, so that no argument before it has an effect.
    for argument; do
        case $argument in --help | -h) usage; exit 0 ;; esac
    done

    export SETTINGS_CONFIG=/etc/patroni/patroni.yml
    export SETTINGS_ENVIRONMENT=''
    export SETTINGS_RECORD_KEY=hagen_last_applied
    export SETTINGS_CLOSED_MARKER=closed_for_restore
    export SETTINGS_OVERWRITE='' SETTINGS_DRY_RUN='' SETTINGS_PREVIOUS='' SETTINGS_READY=''
    while [ $# -gt 0 ]; do
        case $1 in --config | --previous | --watch) [ $# -gt 1 ] || misused "$1 needs a file" ;; esac
        case $1 in
            --overwrite) SETTINGS_OVERWRITE=yes ;;
            --dry-run) SETTINGS_DRY_RUN=yes ;;
            --config) SETTINGS_CONFIG=$2; shift ;;
            --previous) SETTINGS_PREVIOUS=$2; shift ;;
            --watch) SETTINGS_READY=$2; shift ;;
            *) misused "unknown argument $1" ;;
        esac
        shift
    done

    # Patroni's own interpreter can read YAML. If Patroni is in a virtual environment, the system's python3 may not.
    python=$(sed -n '1s,^#! *\(/[^ ]*/python[0-9.]*\).*,\1,p' "$(command -v patroni || echo /dev/null)")
    exec "${python:-python3}" -u /dev/fd/3 https://postgres-main-0.postgres-main-members.store.svc.cluster.local:8008 https://postgres-main-1.postgres-main-members.store.svc.cluster.local:8008 https://postgres-main-2.postgres-main-members.store.svc.cluster.local:8008 3<<'PYTHON'
    """A three-way merge of the last applied, the wanted and the live settings. The arguments are the members' REST URLs."""

    from __future__ import annotations

    import base64
    import functools
    import http.client
    import json
    import os
    import re
    import signal
    import ssl
    import subprocess
    import sys
    import tempfile
    import time
    import urllib.error
    import urllib.request
    from pathlib import Path
    from typing import Any

    import yaml

    Document = dict[str, Any]
    Key = tuple[str, ...]
    Settings = dict[Key, Any]

    RECORD_KEY = os.environ["SETTINGS_RECORD_KEY"]
    CLOSED_MARKER = os.environ["SETTINGS_CLOSED_MARKER"]
    OVERWRITE = bool(os.environ["SETTINGS_OVERWRITE"])
    DRY_RUN = bool(os.environ["SETTINGS_DRY_RUN"])

    PARAMETERS = ("postgresql", "parameters")
    HOST_RULES = ("postgresql", "pg_hba")
    STANDBY = ("standby_cluster",)
    # Maintenance, recoveries and migrations own these keys.
    PROTECTED = (("pause",), STANDBY, ("ignore_slots",), (*PARAMETERS, "restore_command"), (RECORD_KEY,))
    # hagen has always rendered these parameters. If a cluster lacks one, somebody may have removed it on purpose.
    BUILT_IN = re.compile(
        "archive_(mode|command|timeout)|ssl|ssl_(cert|key|ca)_file|ssl_min_protocol_version|tcp_.*|hot_standby"
        "|wal_(level|log_hints|keep_size)|max_(wal_senders|replication_slots|slot_wal_keep_size)|password_encryption"
        "|log_(lock_waits|checkpoints)|client_connection_check_interval"
    )
    # Patroni replaces a lower value with its default, and only logs that.
    MINIMUMS = {
        "max_connections": 25,
        "max_locks_per_transaction": 32,
        "max_replication_slots": 4,
        "max_wal_senders": 3,
        "max_worker_processes": 2,
        "wal_keep_size": 16,
    }
    DEFAULT_TIMES = {("ttl",): 30, ("loop_wait",): 10, ("retry_timeout",): 10}


    class UnreachableError(Exception):
        """The cluster cannot be read or changed now. A later attempt may succeed."""


    # --- The merge


    def flatten(document: Document, parent: Key = ()) -> Settings:
        """Returns each setting under its path. A slot and standby_cluster each count as one setting."""
        settings = {}
        for name, value in document.items():
            key = (*parent, name)
            if isinstance(value, dict) and key != STANDBY and parent != ("slots",):
                settings.update(flatten(value, key))
            elif value is not None:
                settings[key] = value
        return settings


    def nest(settings: Settings) -> Document:
        document: Document = {}
        for key, value in settings.items():
            if value is None:
                continue
            group = document
            for name in key[:-1]:
                group = group.setdefault(name, {})
            group[key[-1]] = value
        return document


    def merge_patch(old: Document, new: Document) -> Document:
        """Names only the keys that differ, so that a concurrent edit of another key survives."""
        patch: Document = {name: None for name in old if name not in new}
        for name, value in new.items():
            if value == old.get(name):
                continue
            is_group = isinstance(value, dict) and isinstance(old.get(name), dict)
            patch[name] = merge_patch(old[name], value) if is_group else value
        return patch


    def is_same(first: object, second: object) -> bool:
        """patronictl stores `on` as true, and "10" as 10."""
        words = {"True": "on", "true": "on", "False": "off", "false": "off"}
        return first == second or words.get(str(first), str(first)) == words.get(str(second), str(second))


    def declared_settings(config: Document) -> Settings:
        """A restore adds its closing rules to patroni.yml too. Only the restore may add or remove them in the cluster."""
        settings = flatten(config["bootstrap"]["dcs"])
        if HOST_RULES in settings:
            settings[HOST_RULES] = [rule for rule in settings[HOST_RULES] if CLOSED_MARKER not in rule]
        return settings


    def assume_applied(wanted: Settings, live: Settings) -> Settings:
        """Replaces a missing record. A key counts as applied unless changing it overwrites nobody's value."""
        applied = dict(wanted)
        previous_file = Path(os.environ["SETTINGS_PREVIOUS"])
        if previous_file.is_file():
            previous = declared_settings(yaml.safe_load(previous_file.read_bytes()))
            for key in previous.keys() | wanted.keys():
                # The merge of pg_hba keeps hand-written rules by itself.
                if key in (HOST_RULES, STANDBY) or is_same(previous.get(key), live.get(key)):
                    applied[key] = previous.get(key)
        else:
            for key in wanted.keys() - live.keys():
                if key[:-1] == PARAMETERS and not BUILT_IN.fullmatch(key[-1]):
                    del applied[key]
        return applied


    def merge_host_rules(applied: list[str], wanted: list[str], live: list[str]) -> list[str]:
        """The first matching rule decides, so each hand-written rule stays behind the rule that it followed."""
        if OVERWRITE:
            return [rule for rule in live if CLOSED_MARKER in rule] + wanted

        merged = [rule for rule in wanted if rule in live or rule not in applied]
        position = 0
        for index, rule in enumerate(live):
            if rule in merged:
                position = merged.index(rule) + 1
            elif rule not in applied:
                # A final rule such as "reject everybody" must also stay behind the new rules.
                if set(live[:index]) & set(applied) and not set(live[index:]) & set(applied):
                    position = len(merged)
                merged.insert(position, rule)
                position += 1
        return merged


    def may_change_slot(key: Key, applied: Settings, wanted: Settings, live: Settings) -> bool:
        """While the role of a region changes, the recovery creates and drops the slots, each at its safe moment."""
        sides = (wanted, live) if OVERWRITE else (applied, wanted, live)
        roles = {bool(side.get(STANDBY)) for side in sides}
        is_declared = key in wanted or applied.get(key) is not None
        return len(roles) == 1 and is_declared


    def find_changes(applied: Settings, wanted: Settings, live: Settings) -> Settings:
        """Returns the new value of each key that must change. None removes the key."""
        changes = {}
        for key in sorted(applied.keys() | wanted.keys() | live.keys()):
            value = wanted.get(key)
            if key in PROTECTED or (value == applied.get(key) and not OVERWRITE):
                continue
            if key[0] == "slots" and not may_change_slot(key, applied, wanted, live):
                continue
            if key == HOST_RULES:
                value = merge_host_rules(applied.get(key) or [], value or [], live.get(key, []))
            if not is_same(value, live.get(key)):
                changes[key] = value
        return changes


    # --- Checks. Patroni accepts any value, and some wrong values keep PostgreSQL from starting again.


    def find_missing_library(bin_dir: Path, libraries: str) -> str | None:
        """Checks plain names against the directory that has PostgreSQL's own plpgsql."""
        directories = [found.parent for found in bin_dir.resolve().parent.glob("lib*/**/plpgsql.so")]
        for entry in libraries.split(","):
            name = entry.strip(' "').removeprefix("$libdir/").removesuffix(".so")
            if name and "/" not in name and directories and not any((one / f"{name}.so").exists() for one in directories):
                return name
        return None


    @functools.cache
    def check_parameter(bin_dir: Path, name: str, value: str) -> str | None:
        """Lets PostgreSQL parse the value, and returns its complaint."""
        quoted = value.replace("\\", "\\\\").replace("'", "''")
        with tempfile.TemporaryDirectory() as directory:
            Path(directory, "postgresql.conf").write_text(f"{name} = '{quoted}'\n", encoding="utf-8")
            # With -C as its first argument, postgres prints the value and starts no server. Even root may run that.
            command = [bin_dir / "postgres", "-C", name, "-D", directory]
            done = subprocess.run(command, capture_output=True, text=True, cwd="/", timeout=60, check=False)

        if done.returncode:
            messages = re.findall(r"(?:LOG|DETAIL|HINT): +(.*?)(?: in file .*)?$", done.stderr, re.MULTILINE)
            return "; ".join(messages) or done.stderr.strip() or f"postgres ended with status {done.returncode}"
        if name in MINIMUMS and int(done.stdout) < MINIMUMS[name]:
            return f"Patroni ignores a value below {MINIMUMS[name]}"
        if (name, done.stdout.strip()) in (("wal_level", "minimal"), ("hot_standby", "off")):
            return "Patroni ignores this value"
        return None


    def find_rejected(bin_dir: Path, wanted: Settings, live: Settings, changes: Settings) -> dict[Key, str]:
        """Checks the unchanged parameters too, because the cluster may have been created with a wrong value."""
        if not (bin_dir / "postgres").exists():
            sys.exit(f"settings: nothing is merged, because {bin_dir}/postgres is missing. Compare `version` with the installed PostgreSQL.")

        rejected = {}
        merged = live | changes
        for key, value in wanted.items():
            if key[:-1] != PARAMETERS:
                continue
            name = key[-1].lower()
            loads_libraries = name in ("shared_preload_libraries", "session_preload_libraries")
            searches_elsewhere = merged.get((*PARAMETERS, "dynamic_library_path"))
            if complaint := check_parameter(bin_dir, name, str(value)):
                rejected[key] = complaint
            elif loads_libraries and not searches_elsewhere and (library := find_missing_library(bin_dir, str(value))):
                rejected[key] = f"the library {library} is not installed"

        # The blueprint's times fit each other, but not necessarily a time that was set by hand.
        ttl, loop_wait, retry_timeout = (int(merged.get(key) or default) for key, default in DEFAULT_TIMES.items())
        if loop_wait + 2 * retry_timeout > ttl:
            for key in DEFAULT_TIMES.keys() & changes.keys():
                rejected[key] = f"Patroni needs loop_wait + 2 * retry_timeout <= ttl, but would have {loop_wait}, {retry_timeout} and {ttl}"
        return rejected


    # --- Patroni's REST API


    def read_password() -> str:
        name = "PATRONI_RESTAPI_PASSWORD"
        if name in os.environ:
            return os.environ[name]
        file = Path(os.environ["SETTINGS_ENVIRONMENT"])
        values = re.findall(f"^{name}=(.+)$", file.read_text(encoding="utf-8"), re.MULTILINE)
        if not values:
            sys.exit(f"settings: {file} has no {name}")
        value = values[-1].strip()
        # These are systemd's rules for quotes.
        if value.startswith('"'):
            return re.sub(r'\\([\\"`$])', r"\1", value[1:-1])
        return value[1:-1] if value.startswith("'") else value


    def call(config: Document, url: str, patch: Document | None = None) -> Document:
        request = urllib.request.Request(url)
        if patch:
            login = f"{config['restapi']['authentication']['username']}:{read_password()}"
            headers = {"Authorization": "Basic " + base64.b64encode(login.encode()).decode()}
            request = urllib.request.Request(url, json.dumps(patch).encode(), headers, method="PATCH")

        trust = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        if authority := config.get("ctl", {}).get("cacert"):
            trust.load_verify_locations(authority)
        # A proxy from the environment must not see the password.
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=trust))
        try:
            with opener.open(request, timeout=5) as response:
                return json.load(response)
        except (OSError, ValueError, http.client.HTTPException) as error:
            if isinstance(error, urllib.error.HTTPError) and error.code in (401, 403):
                # This also ends --watch, because only a restarted container reads a changed Secret.
                sys.exit(f"settings: {url} refuses the password of the REST API")
            raise UnreachableError(f"{url}: {error}") from error


    def find_leader(config: Document, url: str) -> str:
        """Asks one member. Without a leader that member serves, because a changed setting may be the repair."""
        for member in call(config, f"{url}/cluster")["members"]:
            if member["role"] in ("leader", "standby_leader"):
                leader = member.get("api_url", url).removesuffix("/patroni")
                # The rules for TLS would lock every client out of a leader that has no certificates yet.
                if leader.split(":")[0] != url.split(":")[0]:
                    raise UnreachableError(f"the leader {leader} still runs with the former setting of TLS")
                return leader
        return url


    def read_cluster(config: Document) -> tuple[str, Settings]:
        """Returns the URL of the leader, and the dynamic configuration."""
        failures = []
        for url in sys.argv[1:]:
            try:
                leader = find_leader(config, url)
                # /config answers from a cache, which /cluster refreshes.
                scope = call(config, f"{leader}/cluster").get("scope", config["scope"])
                if scope == config["scope"]:
                    return leader, flatten(call(config, f"{leader}/config"))
                failures.append(f"{leader} belongs to the cluster {scope}")
            except UnreachableError as error:
                failures.append(str(error))
        raise UnreachableError("; ".join(dict.fromkeys(failures)))


    def read_record(live: Settings) -> Settings | None:
        try:
            return flatten(json.loads(base64.b64decode(live[RECORD_KEY,])))
        except (KeyError, ValueError, TypeError, AttributeError):
            return None


    def encode_record(settings: Settings) -> str:
        """Base64 keeps the record out of the way of scripts that search the configuration for a word."""
        text = json.dumps(nest(settings), sort_keys=True, separators=(",", ":"))
        return base64.b64encode(text.encode()).decode()


    # --- The commands. They print the names of keys, because a value can contain a password.


    def merge(config: Document, leader: str, live: Settings) -> list[str]:
        """Changes the cluster, and returns a message for each rejected value."""
        wanted = declared_settings(config)
        recorded = read_record(live)
        applied = recorded or assume_applied(wanted, live)
        changes = find_changes(applied, wanted, live)
        rejected = find_rejected(Path(config["postgresql"]["bin_dir"]), wanted, live, changes)

        # A rejected key keeps its former record, so that the next merge tries it again.
        record = dict(wanted)
        for key in rejected.keys() & changes.keys():
            del changes[key]
            record[key] = applied.get(key)

        # One request stores the settings and their record, so no interruption can separate them.
        merged = live | changes | {(RECORD_KEY,): encode_record(record)}
        patch = merge_patch(nest(live), nest(merged))
        if patch and not DRY_RUN:
            call(config, f"{leader}/config", patch)

        verb = "would change" if DRY_RUN else "changed"
        for key, value in changes.items():
            print(f"{verb}: {'remove' if value is None else 'set'} {'.'.join(key)} in {config['scope']}")
        if patch and not changes:
            print(f"{verb}: record the applied settings in {config['scope']}")
        for key, value in wanted.items():
            if not rejected and key not in PROTECTED and not is_same(value, merged.get(key)):
                print(f"note: {'.'.join(key)} differs from the blueprint, and may have been set by hand. See hagen diff --live")
        return [f"{'.'.join(key)} is rejected: {why}" for key, why in sorted(rejected.items())]


    def await_reload(config: Document) -> None:
        """On a host, waits for the member that runs there. Patroni saves this file after it has reloaded PostgreSQL."""
        saved = Path(config["postgresql"]["data_dir"], "patroni.dynamic.json")
        if not saved.exists() or not saved.with_name("postmaster.pid").exists():
            return

        _, live = read_cluster(config)
        deadline = time.monotonic() + int(live.get(("ttl",), 30))
        while json.loads(saved.read_bytes()).get(RECORD_KEY) != live.get((RECORD_KEY,)):
            if time.monotonic() > deadline:
                # A member that was rebuilt from a backup keeps that backup's file until the next change.
                print(f"note: the settings are stored, but it is unknown whether {config['name']} has loaded them")
                return
            time.sleep(1)

        scheme = "https" if "certfile" in config["restapi"] else "http"
        status = call(config, f"{scheme}://{config['restapi']['connect_address']}/patroni")
        if status.get("pending_restart"):
            names = ", ".join(status.get("pending_restart_reason", ["a parameter"]))
            print(f"note: {config['name']} needs a restart for {names}. Run restart.sh, which is beside patroni.yml, on one member")


    def read_config() -> Document:
        file = os.environ["SETTINGS_CONFIG"]
        config = yaml.safe_load(sys.stdin.buffer.read() if file == "-" else Path(file).read_bytes())
        if not isinstance(config, dict) or not config.get("bootstrap", {}).get("dcs"):
            sys.exit(f"settings: {file} has no bootstrap.dcs")
        return config


    def report(problems: list[str]) -> None:
        for problem in problems:
            print(f"settings: {problem}", file=sys.stderr)


    def watch(ready: Path) -> None:
        # Process 1 of a container ignores a signal that has no handler.
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
        ready.unlink(missing_ok=True)
        merged = None
        reported = []
        while True:
            config = read_config()
            problems = []
            try:
                leader, live = read_cluster(config)
                # Merge each version only once. Otherwise a pod with an outdated file would undo its successor's work.
                if declared_settings(config) != merged or not read_record(live):
                    ready.unlink(missing_ok=True)
                    merged = None
                    problems = merge(config, leader, live)
                if not problems:
                    merged = declared_settings(config)
                    ready.touch()
            except UnreachableError as error:
                problems = [f"waiting for Patroni: {error}"]

            if problems != reported:
                report(problems or ["the settings are merged"])
                reported = problems
            time.sleep(15 if merged else 3)


    def main() -> None:
        if ready := os.environ["SETTINGS_READY"]:
            watch(Path(ready))

        config = read_config()
        problems = merge(config, *read_cluster(config))
        report(problems)
        if problems:
            sys.exit(3)
        if not DRY_RUN:
            await_reload(config)


    try:
        main()
    except (UnreachableError, OSError, yaml.YAMLError) as failure:
        sys.exit(f"settings: {failure}")
    PYTHON
---
# A Job would not run again for a change that is taken back, because the finished Job of that version would still exist.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: postgres-main-settings
  namespace: store
  labels:
    app.kubernetes.io/component: settings
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: patroni-settings
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
spec:
  replicas: 1
  revisionHistoryLimit: 1
  # Stop the old pod first, so that it cannot hide a rejected value. `Recreate` would wait forever for a pod on a lost node.
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 1
      maxSurge: 0
  selector:
    matchLabels:
      app.kubernetes.io/component: settings
      app.kubernetes.io/instance: postgres-main
      app.kubernetes.io/name: patroni-settings
      app.kubernetes.io/part-of: store
  template:
    metadata:
      labels:
        app.kubernetes.io/component: settings
        app.kubernetes.io/instance: postgres-main
        app.kubernetes.io/managed-by: hagen
        app.kubernetes.io/name: patroni-settings
        app.kubernetes.io/part-of: store
        hagen.dev/region: east
      annotations:
        # A change replaces the pod, because the kubelet takes a minute or more to update a mounted ConfigMap.
        hagen.dev/config-digest: '1766c2d4c3abfe22'
    spec:
      serviceAccountName: postgres-main.settings
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 10
      tolerations:
        - key: node.kubernetes.io/not-ready
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 30
        - key: node.kubernetes.io/unreachable
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 30
      containers:
        # It has the members' image, so that their own PostgreSQL checks each parameter.
        - name: settings
          image: registry.example.com/store/postgres-patroni:16.4-4.1.5@sha256:618f9f7315683797fe8c75fb1833bdf7f9663bf996f6cc3bf9db2356a9d69f6a
          command: [/opt/hagen/settings.sh, --watch, /tmp/merged]
          env:
            - name: PATRONI_RESTAPI_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: postgres-main
                  key: rest-password
          readinessProbe:
            exec:
              command: [test, -e, /tmp/merged]
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 2
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 128Mi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: script
              mountPath: /opt/hagen
              readOnly: true
            - name: config
              mountPath: /etc/patroni
              readOnly: true
            - name: tmp
              mountPath: /tmp
            - name: tls
              mountPath: /etc/hagen/tls
              readOnly: true
      volumes:
        - name: script
          configMap:
            name: postgres-main.settings
            defaultMode: 365
        - name: config
          configMap:
            name: postgres-main-config
            items:
              - key: patroni.yml
                path: patroni.yml
        - name: tmp
          emptyDir: {}
        - name: tls
          secret:
            secretName: postgres-main-tls
            defaultMode: 288
            items:
              - key: ca.crt
                path: ca.crt
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: postgres-main.settings
  namespace: store
  labels:
    app.kubernetes.io/component: settings
    app.kubernetes.io/instance: postgres-main
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: patroni-settings
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: settings
      app.kubernetes.io/instance: postgres-main
      app.kubernetes.io/name: patroni-settings
      app.kubernetes.io/part-of: store
  policyTypes:
    - Ingress
    - Egress
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: database
              app.kubernetes.io/instance: postgres-main
              app.kubernetes.io/name: postgres
              app.kubernetes.io/part-of: store
      ports:
        - protocol: TCP
          port: 8008
