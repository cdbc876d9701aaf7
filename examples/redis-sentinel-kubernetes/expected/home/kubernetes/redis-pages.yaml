# Redis pages under Sentinel: one zone-bound StatefulSet for each node with a sentinel beside it, one disruption budget, and the jobs that check,
# restore and back up what is declared (roles.md). Its passwords come from the Secrets named here, which you provide.
#
# The nodes find each other here, ready or not: a node that starts must be reachable by those that wait for it.
apiVersion: v1
kind: Service
metadata:
  name: redis-pages-nodes
  namespace: cache
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-pages
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: cache
    hagen.dev/region: home
  annotations:
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-pages
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: cache
  ports:
    - name: redis
      port: 6379
      targetPort: redis
    - name: sentinel
      port: 26379
      targetPort: sentinel
---
# Entry point for Sentinel-aware clients that accept only one address. Any sentinel returns the pod name of the primary.
apiVersion: v1
kind: Service
metadata:
  name: redis-pages
  namespace: cache
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-pages
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: cache
    hagen.dev/region: home
  annotations:
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  selector:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-pages
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: cache
  ports:
    - name: sentinel
      port: 26379
      targetPort: sentinel
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: redis-pages-scripts
  namespace: cache
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-pages
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: cache
    hagen.dev/region: home
  annotations:
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
    kustomize.toolkit.fluxcd.io/substitute: disabled
data:
  probe.sh: |
    #!/bin/sh
    # Liveness and readiness probes for this pod. They do not check other pods, because a restart does not fix a node that has lost
    # its primary (R-K8-18, R-K8-19).
    #
    #   probe.sh live       the node answers, even if it still loads its data; or start.sh is waiting, which a restart would not fix
    #   probe.sh ready      it has loaded its data, and is the primary or could take over
    #   probe.sh sentinel   the sentinel answers
    #   probe.sh hosts      creates the hosts file that start.sh updates for the sentinel
    #   probe.sh outlive    returns when the node has stopped, so that its sentinel can vote until then
    #   probe.sh role       prints master or slave
    #   probe.sh primary    prints the primary that the sentinel in this pod names
    #   probe.sh synced     ready, primary or in sync, and the sentinel reaches all its peers; roll.sh waits for this
    #   probe.sh renew      makes the node load each renewed certificate
    #   probe.sh renew PID SLOT SLOTS      restarts the sentinel PID after a renewal, in its own ten-second slot
    set -eu
    # The mounted files may be newer than those the server has loaded, and from a CA that it does not trust yet. A restart also does
    # not fix an expired certificate. So skip certificate verification.
    loaded() { printf /run/redis/tls-%s "${at:-6379}"; }
    ask() {
      timeout 3 redis-cli -h localhost -p "${at:-6379}" --tls --insecure "$@" </dev/null 2>&1
    }
    login() {
      REDISCLI_AUTH=$(cat /run/secrets/redis/operator-password)
      export REDISCLI_AUTH
    }
    known() { login && ask --user operator "$@" | tr -d '\r'; }

    # is_resolved: DNS may give the routers the previous address of this pod for 30 s. If the next pod stopped in that time, they
    # would lose the majority of the sentinels.
    is_resolved() {
      known info server | awk -F: '$1 == "uptime_in_seconds" && $2 >= 35 { old = 1 } END { exit !old }'
    }

    # can_take_over INFO: the disruption budget counts a ready pod as a replacement for the primary (F-RD-23).
    can_take_over() {
      # A replica that has just lost its primary stays ready, or a drain could evict it in the middle of the failover. Redis reports
      # -1 seconds if the link has never been up.
      printf '%s\n' "$1" | awk -F: -v limit=50 '
        { info[$1] = $2 }
        END {
          if (info["loading"] != "0") exit 1
          if (info["role"] == "master" || info["master_link_status"] == "up") exit 0
          down = info["master_link_down_since_seconds"] + 0
          exit !(info["master_sync_in_progress"] == "0" && down >= 0 && down <= limit)
        }'
    }

    watches() {
      case $(at=26379 ask ping) in
      PONG* | NOAUTH*) return 0 ;;
      esac
      return 1
    }

    case ${1:-live} in
    live)
      if [ -e /run/redis/waiting ]; then exit 0; fi
      case $(ask ping) in
      PONG* | NOAUTH* | LOADING* | MASTERDOWN* | BUSY*) exit 0 ;;
      esac
      ;;
    ready)
      info=$(known info persistence replication)
      case $info in
      *NOAUTH*)
        # A new password is mounted before the node loads it. Keep the last result, or all pods would turn unready at once.
        if [ -e /run/redis/unready ]; then exit 1; fi
        exit 0
        ;;
      esac
      if can_take_over "$info" && is_resolved; then
        rm -f /run/redis/unready
        exit 0
      fi
      : >/run/redis/unready
      ;;
    sentinel)
      if watches; then exit 0; fi
      ;;
    hosts)
      printf '127.0.0.1 localhost\n::1 localhost\n' >/run/redis/hosts
      exit 0
      ;;
    primary)
      at=26379 known sentinel get-master-addr-by-name pages | awk 'NR == 1'
      exit 0
      ;;
    outlive)
      for _ in $(seq 1 90); do
        case $(ask ping) in
        PONG* | NOAUTH* | LOADING*) sleep 1 ;;
        *) exit 0 ;;
        esac
      done
      exit 0
      ;;
    renew)
      if [ -n "${2:-}" ]; then at=26379; fi
      own=$(loaded)
      rm -rf "$own" "$own.new"
      mkdir "$own"
      cp /run/secrets/tls/ca.crt /run/secrets/tls/tls.crt /run/secrets/tls/tls.key "$own"
      while sleep 20; do
        if [ "$(cat /run/secrets/tls/ca.crt /run/secrets/tls/tls.crt /run/secrets/tls/tls.key | cksum)" = "$(cat "$own/ca.crt" "$own/tls.crt" "$own/tls.key" | cksum)" ]; then continue; fi
        if [ -n "${2:-}" ]; then
          # Wait until every node has it, even with a slow kubelet. With a different CA, this sentinel would see the others as down.
          sleep 120
          until [ $(($(date +%s) / 10 % $4)) -eq "$3" ]; do sleep 1; done
          echo "probe.sh: restarting the sentinel with the renewed certificate"
          kill "$2"
          exit 0
        fi
        rm -rf "$own.new"
        mkdir "$own.new"
        cp /run/secrets/tls/ca.crt /run/secrets/tls/tls.crt /run/secrets/tls/tls.key "$own.new"
        said=$(known config set tls-ca-cert-file /run/secrets/tls/ca.crt tls-cert-file /run/secrets/tls/tls.crt tls-key-file /run/secrets/tls/tls.key)
        if [ "$said" = OK ]; then
          mv -f "$own.new"/* "$own"
          echo "probe.sh: the renewed certificate is served"
        else
          echo "probe.sh: the renewed certificate was not loaded: $said" >&2
        fi
      done
      ;;
    role)
      known info replication | awk -F: '$1 == "role" { print $2 }'
      exit 0
      ;;
    synced)
      watches || exit 1
      # A sentinel reaches a restarted pod only when DNS has its new address. Until then, the primary could not hand over.
      # Without the count, a failed query would pass, and so would a sentinel that has not found every peer.
      for peers in replicas sentinels; do
        at=26379 known sentinel "$peers" pages | awk '
          previous == "last-ok-ping-reply" { if ($0 > 3000) unreachable++; else reached++ }
          { previous = $0 }
          END { exit (unreachable || reached < 2) }' || exit 1
      done
      # This also fails until the peers reach this sentinel (sentinel-start.sh).
      at=26379 known sentinel ckquorum pages | grep -q '^OK' || exit 1
      is_resolved || exit 1
      known info replication | awk -F: '
        $1 == "role" { role = $2 } $1 == "master_link_status" { link = $2 }
        END { exit !(role == "master" || link == "up") }' && exit 0
      ;;
    esac
    exit 1
  handover.sh: |
    #!/bin/sh
    # Runs before the pod of NODE stops (a drain or an upgrade). If NODE is the primary, an in-sync replica takes over first,
    # so no acknowledged write is lost. Clients see a pause of about 2 s (measured) instead of a longer failover. The script
    # waits up to 60 s for a replica that is still syncing: when two pods are drained in a row, the second may hold the only
    # copy. If no replica can take over, the pod just stops.
    #
    #   handover.sh NODE          manual use: exits with 3 if NODE is not the primary
    #   handover.sh --stop NODE   before its pod stops: a replica just stops
    set -eu
    umask 077
    LC_ALL=C
    export LC_ALL
    by_hand=yes
    if [ "${1:-}" = --stop ]; then
      by_hand=no
      shift
    fi
    self=${1:?usage: handover.sh NODE}

    # The declared layout: name host port bus shard rank first-slot last-slot zone. Rank 0 is the primary.
    layout() {
      printf '%s\n' 'redis-pages-0 redis-pages-0-0.redis-pages-nodes.cache.svc.cluster.local 6379 16379 0 0 0 16383 zone-a'
      printf '%s\n' 'redis-pages-1 redis-pages-1-0.redis-pages-nodes.cache.svc.cluster.local 6379 16379 0 1 0 16383 zone-b'
      printf '%s\n' 'redis-pages-2 redis-pages-2-0.redis-pages-nodes.cache.svc.cluster.local 6379 16379 0 2 0 16383 zone-c'
    }

    say() { printf '%s\n' "$*"; }
    fail() {
      printf '%s: %s\n' "${0##*/}" "$*" >&2
      exit 1
    }

    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    # Exit on these signals, such as a closed terminal. Otherwise the shell would skip the cleanup above.
    trap 'exit 129' HUP
    trap 'exit 130' INT
    trap 'exit 141' PIPE
    trap 'exit 143' TERM
    layout >"$work/layout"
    limit=600
    if [ -n "${HAGEN_WAIT:-}" ]; then limit=$HAGEN_WAIT; fi
    # Read the operator's password from REDISCLI_AUTH or a file, so that it never appears on a command line.
    if [ -z "${REDISCLI_AUTH:-}" ]; then
      password_file=/run/secrets/redis/operator-password
      if [ -n "${HAGEN_PASSWORD_FILE:-}" ]; then password_file=$HAGEN_PASSWORD_FILE; fi
      [ -r "$password_file" ] || fail "cannot read $password_file; set HAGEN_PASSWORD_FILE or REDISCLI_AUTH"
      REDISCLI_AUTH=$(cat "$password_file")
    fi
    export REDISCLI_AUTH

    # field NAME COLUMN: prints one value from the layout.
    field() { awk -v name="$1" -v column="$2" '$1 == name { print $column }' "$work/layout"; }

    # call SECONDS SERVER ARGUMENT…: runs redis-cli as the operator, and ends it after that time. A server that is frozen or has lost
    # power closes no connection, so redis-cli would wait for ever. SERVER is only for the message.
    call() {
      call_seconds=$1
      call_server=$2
      shift 2
      call_status=0
      timeout "$call_seconds" redis-cli --user operator --tls --cacert /run/secrets/tls/ca.crt --cert /run/secrets/tls/tls.crt --key /run/secrets/tls/tls.key "$@" || call_status=$?
      [ "$call_status" != 124 ] || say "$call_server has not answered within ${call_seconds}s" >&2
      return "$call_status"
    }

    # on NAME COMMAND…: runs one command on one node, with a timeout of ten seconds; an error reply is a failure.
    on() {
      at=$1
      shift
      call 10 "$at" -e -h "$(field "$at" 2)" -p "$(field "$at" 3)" "$@" </dev/null
    }

    # info NAME SECTION KEY: one line of INFO or, with section `cluster`, of CLUSTER INFO.
    info() {
      if [ "$2" = cluster ]; then on "$1" cluster info; else on "$1" info "$2"; fi |
        tr -d '\r' | awk -F: -v key="$3" '$1 == key { print $2 }'
    }

    # address NAME: the address of a node; CLUSTER MEET takes no host names.
    address() {
      host=$(field "$1" 2)
      case $host in
      *:*) say "$host" ;;
      *[!0-9.]*) getent hosts "$host" | awk 'NR == 1 { print $1 }' ;;
      *) say "$host" ;;
      esac
    }

    # has_caller: the end of `kubectl exec` stops no process in the pod. So roll.sh keeps touching the file HAGEN_LEASE while it
    # waits for this script, and removes it when it ends.
    has_caller() {
      [ -n "${HAGEN_LEASE:-}" ] || return 0
      lease_renewed=$(date -r "$HAGEN_LEASE" +%s 2>/dev/null) || return 1
      [ $(($(date +%s) - lease_renewed)) -lt 30 ]
    }

    # until_true WHAT COMMAND…: retries once a second until the command succeeds, for at most $limit seconds. WHAT says what is
    # wrong until then. Every step begins with such a wait, so this is also where a script without a caller ends.
    until_true() {
      what=$1
      shift
      since=$(date +%s)
      next_note=10
      while has_caller; do
        if "$@" 2>"$work/why"; then return 0; fi
        waited=$(($(date +%s) - since))
        [ "$waited" -lt "$limit" ] || fail "waited ${limit}s: $what. $(head -n 3 "$work/why")"
        if [ "$waited" -ge "$next_note" ]; then
          say "waiting (${waited}s of ${limit}s): $what. $(head -n 1 "$work/why")" >&2
          next_note=$((waited + 20))
        fi
        sleep 1
      done
      fail 'roll.sh has ended, so this script ends too'
    }

    # The sentinels: name host port zone.
    sentinels() {
      printf '%s\n' 'redis-pages-0 redis-pages-0-0.redis-pages-nodes.cache.svc.cluster.local 26379 zone-a'
      printf '%s\n' 'redis-pages-1 redis-pages-1-0.redis-pages-nodes.cache.svc.cluster.local 26379 zone-b'
      printf '%s\n' 'redis-pages-2 redis-pages-2-0.redis-pages-nodes.cache.svc.cluster.local 26379 zone-c'
    }
    sentinels >"$work/sentinels"
    store=pages

    # watch NAME COMMAND…: runs one command on one sentinel.
    watch() {
      at=$1
      shift
      call 10 "sentinel $at" -e -h "$(awk -v name="$at" '$1 == name { print $2 }' "$work/sentinels")" -p "$(awk -v name="$at" '$1 == name { print $3 }' "$work/sentinels")" "$@" </dev/null
    }

    # seen NAME KEY: one field of a sentinel's view of the primary: `ip`, `port`, `config-epoch`, `num-slaves`.
    seen() {
      watch "$1" sentinel master "$store" | tr -d '\r' | awk -v key="$2" 'NR % 2 { name = $0; next } name == key { print }'
    }

    # called HOST PORT: the declared name of an address.
    called() { awk -v host="$1" -v port="$2" '$2 == host && $3 == port { print $1 }' "$work/layout"; }

    # look all|any: asks every node and every sentinel; if one does not respond, `all` fails and `any` skips it.
    #   state: name role host port link syncing ("-" for a primary): the node's primary and its sync state
    #   named: sentinel epoch host port known-replicas other-sentinels
    look() {
      : >"$work/state"
      : >"$work/named"
      while read -r name rest; do
        if ! on "$name" info replication >"$work/view"; then
          [ "$1" = any ] || return 1
          echo "$name does not answer" >&2
          continue
        fi
        tr -d '\r' <"$work/view" | awk -F: -v name="$name" '
          { value[$1] = substr($0, length($1) + 2) }
          END {
            if (value["role"] == "master") print name, "primary", "-", "-", "-", "-"
            else print name, "replica", value["master_host"], value["master_port"], value["master_link_status"], value["master_sync_in_progress"]
          }' >>"$work/state"
      done <"$work/layout"
      while read -r name rest; do
        if ! watch "$name" sentinel master "$store" >"$work/view"; then
          [ "$1" = any ] || return 1
          echo "sentinel $name does not answer" >&2
          continue
        fi
        tr -d '\r' <"$work/view" | awk -v name="$name" '
          NR % 2 { key = $0; next } { value[key] = $0 }
          END { print name, value["config-epoch"], value["ip"], value["port"], value["num-slaves"], value["num-other-sentinels"] }' >>"$work/named"
      done <"$work/sentinels"
    }

    # primary: prints the primary according to the sentinel that knows the latest failover, and then the most replicas (F-RD-20).
    primary() {
      sort -k 2,2n -k 5,5n "$work/named" | tail -n 1 >"$work/latest"
      read -r _ _ host port _ <"$work/latest" || return 1
      found=$(called "$host" "$port")
      [ -n "$found" ] || return 1
      say "$found"
    }

    # table: prints the current roles next to the declared ones.
    table() {
      printf '%-24s %-14s %-9s %-9s %s\n' node zone declared now address
      while read -r name host port _ _ rank _ _ zone; do
        case $rank in 0) declared=primary ;; -) declared=no ;; *) declared=replica ;; esac
        now=$(awk -v name="$name" '$1 == name { print $2 }' "$work/state")
        printf '%-24s %-14s %-9s %-9s %s\n' "$name" "$zone" "$declared" "${now:--}" "$host:$port"
      done <"$work/layout"
    }

    # The running nodes can differ from the declared ones: a node that has left the blueprint serves until reshard.sh removes it.
    cp "$work/layout" "$work/declared"

    # member_name HOST PORT: the name of an undeclared node, which is its StatefulSet in Kubernetes and its address elsewhere.
    member_name() {
      case $1 in
      *-0.*-nodes.*.svc*) say "${1%%-0.*}" ;;
      *) say "$1:$2" ;;
      esac
    }

    # departing: prints the undeclared nodes that `discover` has found.
    departing() { awk '$6 == "-" { print $1 }' "$work/layout"; }

    # await_network: network policies admit a new pod only after some seconds. A node that is down must not stop the Job.
    await_network() {
      [ -n "${KUBERNETES_SERVICE_HOST:-}" ] || return 0
      network_deadline=$(($(date +%s) + 20))
      until look all 2>/dev/null || [ "$(date +%s)" -ge "$network_deadline" ]; do sleep 1; done
    }

    # drop_row FILE NAME
    drop_row() {
      awk -v name="$2" '$1 != name' "$1" >"$1.new"
      mv "$1.new" "$1"
    }

    cp "$work/sentinels" "$work/declared-sentinels"

    # reported master|replicas|sentinels: prints the host and port of each server that a declared sentinel knows to be up.
    reported() {
      while read -r reporter _; do
        if grep -q "^$reporter " "$work/declared-sentinels"; then watch "$reporter" sentinel "$1" "$store" || true; fi
      done <"$work/named" | tr -d '\r' | awk '
        previous == "ip" { host = $0 }
        previous == "port" { port = $0 }
        previous == "flags" && !/s_down/ { print host, port }
        { previous = $0 }' | sort -u
    }

    # discover all|any: like `look`, but first adds the undeclared nodes and sentinels that respond. Such a node has the rank "-".
    discover() {
      cp "$work/declared" "$work/layout"
      cp "$work/declared-sentinels" "$work/sentinels"
      look "$1" || return 1
      # An undeclared primary that no declared node follows belongs to another Redis.
      primary >/dev/null || awk '
        FILENAME ~ /state$/ { followed[$3, $4] = 1; next }
        ($3, $4) in followed { found = 1 }
        END { exit !found }' "$work/state" "$work/named" || return 0

      { reported master && reported replicas; } >"$work/reported"
      while read -r host port; do
        [ -z "$(called "$host" "$port")" ] || continue
        member=$(member_name "$host" "$port")
        say "$member $host $port - 0 - - - -" >>"$work/layout"
        on "$member" ping >/dev/null 2>&1 || drop_row "$work/layout" "$member"
      done <"$work/reported"

      reported sentinels >"$work/reported"
      while read -r host port; do
        if grep -Fq " $host $port " "$work/sentinels"; then continue; fi
        member=$(member_name "$host" "$port")
        say "$member $host $port -" >>"$work/sentinels"
        watch "$member" sentinel master "$store" >/dev/null 2>&1 || drop_row "$work/sentinels" "$member"
      done <"$work/reported"
      [ -z "$(departing)$(departing_sentinels)" ] || look "$1"
    }

    departing_sentinels() { awk '$4 == "-" { print $1 }' "$work/sentinels"; }

    limit=60
    discover any 2>/dev/null || true
    owner=$(primary) || fail "the sentinels name no node: $self stops without a handover"
    if [ "$owner" != "$self" ] || [ "$(info "$self" replication role)" != master ]; then
      [ "$by_hand" = yes ] || exit 0
      echo "$self is not the primary: the sentinels name $owner; nothing was changed" >&2
      exit 3
    fi
    [ "$(wc -l <"$work/named")" -ge 2 ] || fail "fewer than 2 sentinels answer: $self stops without a handover"

    # in_sync: succeeds if a replica of this primary has finished syncing. Sets `target` to the first one.
    target=
    in_sync() {
      look any 2>/dev/null || true
      target=$(awk -v host="$(field "$self" 2)" -v port="$(field "$self" 3)" '
        $2 == "replica" && $3 == host && $4 == port && $5 == "up" && $6 == 0 { print $1; exit }' "$work/state")
      [ -n "$target" ] || { echo "no replica is in sync" >&2; return 1; }
    }
    deadline=$(($(date +%s) + limit))
    until_true "no replica can take over from $self" in_sync

    # find_sentinel: sets `asked` to another sentinel that sees a quorum, because the one in this pod stops with the node. The
    # sentinel of a new pod has no quorum until the others reach it.
    find_sentinel() {
      while read -r asked _; do
        if [ "$asked" != "$self" ] && watch "$asked" sentinel ckquorum "$store" >/dev/null; then return 0; fi
      done <"$work/named"
      return 1
    }
    # Both waits share the pod's grace period.
    limit=$((deadline - $(date +%s)))
    until_true "no other sentinel sees a quorum, so $self cannot hand over" find_sentinel
    limit=60
    say "$target takes over from $self"

    # --- 2. Give the target the lowest priority, so that Sentinel chooses it
    before=$(on "$target" config get replica-priority | tail -n 1)
    [ -n "$before" ] || fail "cannot read the priority of $target; left as it is"
    paused=no
    restore() {
      on "$target" config set replica-priority "$before" >/dev/null 2>&1 || true
      if [ "$paused" = yes ]; then on "$owner" client unpause >/dev/null 2>&1 || true; fi
      rm -rf "$work"
    }
    trap restore EXIT
    on "$target" config set replica-priority 1 >/dev/null
    preferred() {
      watch "$asked" sentinel replicas "$store" | tr -d '\r' | awk -v host="$(field "$target" 2)" -v port="$(field "$target" 3)" '
        NR % 2 { key = $0; next } key == "ip" { ip = $0 } key == "port" { number = $0 }
        key == "slave-priority" && ip == host && number == port && $0 == 1 { found = 1 } END { exit !found }' ||
        { echo "sentinel $asked has not seen the priority of $target (it asks every ten seconds)" >&2; return 1; }
    }
    until_true "$target is not preferred" preferred
    in_sync || fail "$target fell behind; left as it is"

    # --- 3. Pause writes until the target has caught up and is promoted
    on "$owner" client pause 5000 write >/dev/null
    paused=yes
    level() { [ "$(info "$owner" replication master_repl_offset)" -le "$(info "$target" replication slave_repl_offset)" ]; }
    tries=0
    until level; do
      tries=$((tries + 1))
      [ "$tries" -lt 20 ] || fail "$target does not catch up; left as it is"
      sleep 0.1
    done
    watch "$asked" sentinel failover "$store" >"$work/reply" 2>&1 || fail "$asked answered: $(cat "$work/reply"); left as it is"
    is_primary() { [ "$(info "$target" replication role)" = master ]; }
    tries=0
    until is_primary; do
      tries=$((tries + 1))
      # The sentinels abort a stalled failover by themselves.
      [ "$tries" -lt 300 ] || fail "$target was not promoted"
      # Renew the pause until the promotion is done.
      [ $((tries % 10)) -ne 0 ] || on "$owner" client pause 5000 write >/dev/null 2>&1 || true
      sleep 0.1
    done
    # The routers must close their connections first. A demotion answers blocked and paused clients with an error, which ends a
    # Celery worker. The sentinels tell each other at once, and the routers follow within a second.
    on "$owner" client pause $((2000 + 5000)) write >/dev/null 2>&1 || true
    sleep 3
    on "$owner" replicaof "$(field "$target" 2)" "$(field "$target" 3)" >/dev/null
    on "$owner" client kill type normal skipme yes >/dev/null || true

    say "$target is the primary"
  bootstrap.sh: |
    #!/bin/sh
    # Checks that Redis pages in home is as declared (roles.md), and updates the settings of the running sentinels. It
    # assigns no roles: each node gets its role from the sentinels (start.sh).
    #
    #   bootstrap.sh          applies the changes and prints each command
    #   bootstrap.sh --plan   only prints the commands; --dry-run does the same
    #   bootstrap.sh --forget-lost [--plan]
    #                         the same, after EVERY copy is lost and no node runs: the sentinels forget their replicas, so that their
    #                         primary can start empty. THIS ABANDONS ALL DATA IN REDIS. To restore a snapshot, run restore.sh next
    #                         (README.md).
    #
    # You can run it again at any time. It never changes a role or deletes a key. It changes nothing if the running set differs from
    # the declared one (exit 3) or does not respond (exit 1).
    set -eu
    umask 077
    LC_ALL=C
    export LC_ALL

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
    # --dry-run may stand anywhere, so take it out of the arguments.
    dry_run=no
    for argument; do
        shift
        if [ "$argument" = --dry-run ]; then dry_run=yes; else set -- "$@" "$argument"; fi
    done
    plan=$dry_run
    forget=no
    for option in "$@"; do
      case $option in
      --plan) plan=yes ;;
      --forget-lost) forget=yes ;;
      *) misused "unknown argument $option" ;;
      esac
    done

    # The declared layout: name host port bus shard rank first-slot last-slot zone. Rank 0 is the primary.
    layout() {
      printf '%s\n' 'redis-pages-0 redis-pages-0-0.redis-pages-nodes.cache.svc.cluster.local 6379 16379 0 0 0 16383 zone-a'
      printf '%s\n' 'redis-pages-1 redis-pages-1-0.redis-pages-nodes.cache.svc.cluster.local 6379 16379 0 1 0 16383 zone-b'
      printf '%s\n' 'redis-pages-2 redis-pages-2-0.redis-pages-nodes.cache.svc.cluster.local 6379 16379 0 2 0 16383 zone-c'
    }

    say() { printf '%s\n' "$*"; }
    fail() {
      printf '%s: %s\n' "${0##*/}" "$*" >&2
      exit 1
    }

    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    # Exit on these signals, such as a closed terminal. Otherwise the shell would skip the cleanup above.
    trap 'exit 129' HUP
    trap 'exit 130' INT
    trap 'exit 141' PIPE
    trap 'exit 143' TERM
    layout >"$work/layout"
    limit=600
    if [ -n "${HAGEN_WAIT:-}" ]; then limit=$HAGEN_WAIT; fi
    # Read the operator's password from REDISCLI_AUTH or a file, so that it never appears on a command line.
    if [ -z "${REDISCLI_AUTH:-}" ]; then
      password_file=/run/secrets/redis/operator-password
      if [ -n "${HAGEN_PASSWORD_FILE:-}" ]; then password_file=$HAGEN_PASSWORD_FILE; fi
      [ -r "$password_file" ] || fail "cannot read $password_file; set HAGEN_PASSWORD_FILE or REDISCLI_AUTH"
      REDISCLI_AUTH=$(cat "$password_file")
    fi
    export REDISCLI_AUTH

    # field NAME COLUMN: prints one value from the layout.
    field() { awk -v name="$1" -v column="$2" '$1 == name { print $column }' "$work/layout"; }

    # call SECONDS SERVER ARGUMENT…: runs redis-cli as the operator, and ends it after that time. A server that is frozen or has lost
    # power closes no connection, so redis-cli would wait for ever. SERVER is only for the message.
    call() {
      call_seconds=$1
      call_server=$2
      shift 2
      call_status=0
      timeout "$call_seconds" redis-cli --user operator --tls --cacert /run/secrets/tls/ca.crt --cert /run/secrets/tls/tls.crt --key /run/secrets/tls/tls.key "$@" || call_status=$?
      [ "$call_status" != 124 ] || say "$call_server has not answered within ${call_seconds}s" >&2
      return "$call_status"
    }

    # on NAME COMMAND…: runs one command on one node, with a timeout of ten seconds; an error reply is a failure.
    on() {
      at=$1
      shift
      call 10 "$at" -e -h "$(field "$at" 2)" -p "$(field "$at" 3)" "$@" </dev/null
    }

    # info NAME SECTION KEY: one line of INFO or, with section `cluster`, of CLUSTER INFO.
    info() {
      if [ "$2" = cluster ]; then on "$1" cluster info; else on "$1" info "$2"; fi |
        tr -d '\r' | awk -F: -v key="$3" '$1 == key { print $2 }'
    }

    # address NAME: the address of a node; CLUSTER MEET takes no host names.
    address() {
      host=$(field "$1" 2)
      case $host in
      *:*) say "$host" ;;
      *[!0-9.]*) getent hosts "$host" | awk 'NR == 1 { print $1 }' ;;
      *) say "$host" ;;
      esac
    }

    # has_caller: the end of `kubectl exec` stops no process in the pod. So roll.sh keeps touching the file HAGEN_LEASE while it
    # waits for this script, and removes it when it ends.
    has_caller() {
      [ -n "${HAGEN_LEASE:-}" ] || return 0
      lease_renewed=$(date -r "$HAGEN_LEASE" +%s 2>/dev/null) || return 1
      [ $(($(date +%s) - lease_renewed)) -lt 30 ]
    }

    # until_true WHAT COMMAND…: retries once a second until the command succeeds, for at most $limit seconds. WHAT says what is
    # wrong until then. Every step begins with such a wait, so this is also where a script without a caller ends.
    until_true() {
      what=$1
      shift
      since=$(date +%s)
      next_note=10
      while has_caller; do
        if "$@" 2>"$work/why"; then return 0; fi
        waited=$(($(date +%s) - since))
        [ "$waited" -lt "$limit" ] || fail "waited ${limit}s: $what. $(head -n 3 "$work/why")"
        if [ "$waited" -ge "$next_note" ]; then
          say "waiting (${waited}s of ${limit}s): $what. $(head -n 1 "$work/why")" >&2
          next_note=$((waited + 20))
        fi
        sleep 1
      done
      fail 'roll.sh has ended, so this script ends too'
    }

    # The sentinels: name host port zone.
    sentinels() {
      printf '%s\n' 'redis-pages-0 redis-pages-0-0.redis-pages-nodes.cache.svc.cluster.local 26379 zone-a'
      printf '%s\n' 'redis-pages-1 redis-pages-1-0.redis-pages-nodes.cache.svc.cluster.local 26379 zone-b'
      printf '%s\n' 'redis-pages-2 redis-pages-2-0.redis-pages-nodes.cache.svc.cluster.local 26379 zone-c'
    }
    sentinels >"$work/sentinels"
    store=pages

    # watch NAME COMMAND…: runs one command on one sentinel.
    watch() {
      at=$1
      shift
      call 10 "sentinel $at" -e -h "$(awk -v name="$at" '$1 == name { print $2 }' "$work/sentinels")" -p "$(awk -v name="$at" '$1 == name { print $3 }' "$work/sentinels")" "$@" </dev/null
    }

    # seen NAME KEY: one field of a sentinel's view of the primary: `ip`, `port`, `config-epoch`, `num-slaves`.
    seen() {
      watch "$1" sentinel master "$store" | tr -d '\r' | awk -v key="$2" 'NR % 2 { name = $0; next } name == key { print }'
    }

    # called HOST PORT: the declared name of an address.
    called() { awk -v host="$1" -v port="$2" '$2 == host && $3 == port { print $1 }' "$work/layout"; }

    # look all|any: asks every node and every sentinel; if one does not respond, `all` fails and `any` skips it.
    #   state: name role host port link syncing ("-" for a primary): the node's primary and its sync state
    #   named: sentinel epoch host port known-replicas other-sentinels
    look() {
      : >"$work/state"
      : >"$work/named"
      while read -r name rest; do
        if ! on "$name" info replication >"$work/view"; then
          [ "$1" = any ] || return 1
          echo "$name does not answer" >&2
          continue
        fi
        tr -d '\r' <"$work/view" | awk -F: -v name="$name" '
          { value[$1] = substr($0, length($1) + 2) }
          END {
            if (value["role"] == "master") print name, "primary", "-", "-", "-", "-"
            else print name, "replica", value["master_host"], value["master_port"], value["master_link_status"], value["master_sync_in_progress"]
          }' >>"$work/state"
      done <"$work/layout"
      while read -r name rest; do
        if ! watch "$name" sentinel master "$store" >"$work/view"; then
          [ "$1" = any ] || return 1
          echo "sentinel $name does not answer" >&2
          continue
        fi
        tr -d '\r' <"$work/view" | awk -v name="$name" '
          NR % 2 { key = $0; next } { value[key] = $0 }
          END { print name, value["config-epoch"], value["ip"], value["port"], value["num-slaves"], value["num-other-sentinels"] }' >>"$work/named"
      done <"$work/sentinels"
    }

    # primary: prints the primary according to the sentinel that knows the latest failover, and then the most replicas (F-RD-20).
    primary() {
      sort -k 2,2n -k 5,5n "$work/named" | tail -n 1 >"$work/latest"
      read -r _ _ host port _ <"$work/latest" || return 1
      found=$(called "$host" "$port")
      [ -n "$found" ] || return 1
      say "$found"
    }

    # table: prints the current roles next to the declared ones.
    table() {
      printf '%-24s %-14s %-9s %-9s %s\n' node zone declared now address
      while read -r name host port _ _ rank _ _ zone; do
        case $rank in 0) declared=primary ;; -) declared=no ;; *) declared=replica ;; esac
        now=$(awk -v name="$name" '$1 == name { print $2 }' "$work/state")
        printf '%-24s %-14s %-9s %-9s %s\n' "$name" "$zone" "$declared" "${now:--}" "$host:$port"
      done <"$work/layout"
    }

    # The running nodes can differ from the declared ones: a node that has left the blueprint serves until reshard.sh removes it.
    cp "$work/layout" "$work/declared"

    # member_name HOST PORT: the name of an undeclared node, which is its StatefulSet in Kubernetes and its address elsewhere.
    member_name() {
      case $1 in
      *-0.*-nodes.*.svc*) say "${1%%-0.*}" ;;
      *) say "$1:$2" ;;
      esac
    }

    # departing: prints the undeclared nodes that `discover` has found.
    departing() { awk '$6 == "-" { print $1 }' "$work/layout"; }

    # await_network: network policies admit a new pod only after some seconds. A node that is down must not stop the Job.
    await_network() {
      [ -n "${KUBERNETES_SERVICE_HOST:-}" ] || return 0
      network_deadline=$(($(date +%s) + 20))
      until look all 2>/dev/null || [ "$(date +%s)" -ge "$network_deadline" ]; do sleep 1; done
    }

    # drop_row FILE NAME
    drop_row() {
      awk -v name="$2" '$1 != name' "$1" >"$1.new"
      mv "$1.new" "$1"
    }

    cp "$work/sentinels" "$work/declared-sentinels"

    # reported master|replicas|sentinels: prints the host and port of each server that a declared sentinel knows to be up.
    reported() {
      while read -r reporter _; do
        if grep -q "^$reporter " "$work/declared-sentinels"; then watch "$reporter" sentinel "$1" "$store" || true; fi
      done <"$work/named" | tr -d '\r' | awk '
        previous == "ip" { host = $0 }
        previous == "port" { port = $0 }
        previous == "flags" && !/s_down/ { print host, port }
        { previous = $0 }' | sort -u
    }

    # discover all|any: like `look`, but first adds the undeclared nodes and sentinels that respond. Such a node has the rank "-".
    discover() {
      cp "$work/declared" "$work/layout"
      cp "$work/declared-sentinels" "$work/sentinels"
      look "$1" || return 1
      # An undeclared primary that no declared node follows belongs to another Redis.
      primary >/dev/null || awk '
        FILENAME ~ /state$/ { followed[$3, $4] = 1; next }
        ($3, $4) in followed { found = 1 }
        END { exit !found }' "$work/state" "$work/named" || return 0

      { reported master && reported replicas; } >"$work/reported"
      while read -r host port; do
        [ -z "$(called "$host" "$port")" ] || continue
        member=$(member_name "$host" "$port")
        say "$member $host $port - 0 - - - -" >>"$work/layout"
        on "$member" ping >/dev/null 2>&1 || drop_row "$work/layout" "$member"
      done <"$work/reported"

      reported sentinels >"$work/reported"
      while read -r host port; do
        if grep -Fq " $host $port " "$work/sentinels"; then continue; fi
        member=$(member_name "$host" "$port")
        say "$member $host $port -" >>"$work/sentinels"
        watch "$member" sentinel master "$store" >/dev/null 2>&1 || drop_row "$work/sentinels" "$member"
      done <"$work/reported"
      [ -z "$(departing)$(departing_sentinels)" ] || look "$1"
    }

    departing_sentinels() { awk '$4 == "-" { print $1 }' "$work/sentinels"; }

    refused=no
    refuse() {
      printf 'refused: %s\n' "$*" >&2
      refused=yes
    }
    stop_if_refused() {
      [ "$refused" = yes ] || return 0
      echo "Nothing was changed." >&2
      exit 3
    }

    # change SENTINEL COMMAND…: shows a command, and runs it unless this is a plan.
    changes=0
    change() {
      changes=$((changes + 1))
      say "  $1: $(shift && echo "$*")"
      if [ "$plan" = no ]; then watch "$@" >"$work/reply" || fail "$1 answered: $(cat "$work/reply")"; fi
    }

    answers() { [ "$(on "$1" ping 2>/dev/null)" = PONG ] || { echo "$1 at $(field "$1" 2):$(field "$1" 3) does not answer"; return 1; } >&2; }
    watches() { [ "$(watch "$1" ping 2>/dev/null)" = PONG ] || { echo "sentinel $1 does not answer"; return 1; } >&2; }

    # --- 1. Check that every sentinel responds and monitors a declared node
    while read -r name rest; do
      until_true "sentinel $name does not answer" watches "$name"
    done <"$work/sentinels"
    # A node that has left the blueprint may still be the primary.
    discover any 2>/dev/null
    while read -r name rest; do
      host=$(seen "$name" ip)
      port=$(seen "$name" port)
      if [ -z "$host" ]; then
        refuse "sentinel $name does not watch $store"
      elif [ -z "$(called "$host" "$port")" ]; then
        refuse "sentinel $name watches $host:$port, which is not declared"
      fi
    done <"$work/sentinels"
    stop_if_refused

    # listens NAME: any response counts, even from a node that is loading its data, or refuses the login or the certificate.
    listens() {
      timeout 10 redis-cli -h "$(field "$1" 2)" -p "$(field "$1" 3)" --tls --cacert /run/secrets/tls/ca.crt --cert /run/secrets/tls/tls.crt --key /run/secrets/tls/tls.key ping </dev/null >"$work/reply" 2>&1 ||
        grep -q -e SSL -e '^Error' "$work/reply"
    }

    # reaches_a_node SENTINEL: a node that this host cannot reach may still run, so the sentinels must have lost it too.
    reaches_a_node() {
      for kind in master replicas; do
        watch "$1" sentinel "$kind" "$store" || fail "sentinel $1 stopped answering"
      done >"$work/view"
      awk 'previous == "flags" && !/s_down|disconnected/ { found = 1 } { previous = $0 } END { exit !found }' "$work/view"
    }

    if [ "$forget" = yes ]; then
      while read -r name rest; do
        if listens "$name"; then refuse "$name answers: a copy still exists; recover it with a failover instead"; fi
      done <"$work/layout"
      while read -r name rest; do
        if reaches_a_node "$name"; then refuse "sentinel $name still reaches a node, so a copy may exist"; fi
      done <"$work/sentinels"
      stop_if_refused
      while read -r name rest; do change "$name" sentinel reset "$store"; done <"$work/sentinels"
      if [ "$plan" = yes ]; then say "plan: $changes commands; nothing was changed"; else say "the sentinels have forgotten the replicas: start the nodes, or run restore.sh first"; fi
      exit 0
    fi

    # A new sentinel that reached no other at its start watches the declared primary. If that node is not the primary and there
    # has never been a failover, nothing else corrects it.
    if owner=$(primary) && grep -q "^$owner primary " "$work/state"; then
      awk -v host="$(field "$owner" 2)" -v port="$(field "$owner" 3)" '
        $3 == host && $4 == port { replicas += $5; next }
        $2 == 0 && $5 == 0 { misled = misled $1 "\n" }
        END { if (replicas > 0) printf "%s", misled }' "$work/named" >"$work/misled"
      while read -r name; do
        change "$name" sentinel remove "$store"
        change "$name" sentinel monitor "$store" "$(field "$owner" 2)" "$(field "$owner" 3)" 2
        [ "$plan" = no ] || continue
        # Its supervisor starts it again, with the login and the settings of sentinel.conf.
        watch "$name" shutdown >/dev/null 2>&1 || true
        until_true "sentinel $name has not restarted" watches "$name"
      done <"$work/misled"
      if [ "$plan" = yes ] && [ -s "$work/misled" ]; then
        say 'plan: these sentinels would restart, and the other checks would follow; nothing was changed'
        exit 0
      fi
    fi

    # --- 2. Check that every node responds and belongs to this set
    while read -r name rest; do
      until_true "$name does not answer" answers "$name"
    done <"$work/declared"
    agreed() {
      discover all || return 1
      [ "$(awk '{ print $3, $4 }' "$work/named" | sort -u | wc -l)" -eq 1 ] || { echo "the sentinels name different primaries" >&2; return 1; }
    }
    until_true "the sentinels do not agree" agreed
    owner=$(primary) || fail "the sentinels name no node"
    while read -r name role host port rest; do
      if [ "$role" = primary ] && [ "$name" != "$owner" ]; then
        # Sentinel demotes a node that it knows as a replica. A node that it does not know holds unrelated data.
        watch "$(awk 'NR == 1 { print $1 }' "$work/sentinels")" sentinel replicas "$store" | tr -d '\r' >"$work/replicas"
        if ! awk -v host="$(field "$name" 2)" -v port="$(field "$name" 3)" '
          NR % 2 { key = $0; next } key == "ip" { ip = $0 } key == "port" && ip == host && $0 == port { found = 1 } END { exit !found }' "$work/replicas"; then
          keys=$(on "$name" dbsize) || fail "$name stopped answering"
          refuse "$name is a separate primary with $keys keys, not a replica of $owner"
        fi
      elif [ "$role" = replica ] && [ -z "$(called "$host" "$port")" ]; then
        refuse "$name follows $host:$port, which is not declared"
      fi
    done <"$work/state"
    if [ "$refused" = yes ]; then table >&2; fi
    stop_if_refused

    # --- 3. Update the settings of the sentinels
    setting() {
      now=$(seen "$1" "$2")
      [ "$now" = "$3" ] || change "$1" sentinel set "$store" "$2" "$3"
    }
    while read -r name rest; do
      # The sentinel of a new pod sets its quorum by itself, once the others reach it (sentinel-start.sh).
      [ "$(seen "$name" quorum)" = 1000 ] || setting "$name" quorum 2
      setting "$name" down-after-milliseconds 5000
      setting "$name" failover-timeout 10000
      setting "$name" parallel-syncs 1
      known=$(seen "$name" num-slaves)
      others=$(seen "$name" num-other-sentinels)
      if [ "$known" -gt $(($(wc -l <"$work/layout") - 1)) ] || [ "$others" -gt $(($(wc -l <"$work/sentinels") - 1)) ]; then
        say "note: $name remembers nodes or sentinels that are not declared; to remove them, run reshard.sh (on Kubernetes, roll.sh)"
      fi
    done <"$work/sentinels"
    summary='all is as declared'
    if [ -n "$(departing)$(departing_sentinels)" ]; then
      summary='every declared node has joined'
      say 'unfinished: undeclared nodes or sentinels still run; run reshard.sh (on Kubernetes, roll.sh)'
    fi
    if [ "$plan" = yes ]; then
      if [ "$changes" = 0 ]; then say "nothing to do"; else say "plan: $changes commands; nothing was changed"; fi
      exit 0
    fi

    # --- 4. Wait until there is one primary, every replica is in sync, and every sentinel sees a quorum and its peers
    works() {
      discover all || return 1
      owner=$(primary) || return 1
      awk -v owner="$owner" -v host="$(field "$owner" 2)" -v port="$(field "$owner" 3)" '
        $1 == owner && $2 != "primary" { print owner " is not the primary yet"; exit 1 }
        $1 != owner && ($2 == "primary" || $3 != host || $4 != port) { print $1 " does not follow " owner; exit 1 }
        $1 != owner && ($5 != "up" || $6 != 0) { print $1 " has no link to " owner " or is still syncing"; exit 1 }' "$work/state" >&2 || return 1
      while read -r name _ host port known others; do
        [ "$(called "$host" "$port")" = "$owner" ] || { echo "sentinel $name does not name $owner" >&2; return 1; }
        [ "$known" -ge $(($(wc -l <"$work/layout") - 1)) ] || { echo "sentinel $name knows $known replicas" >&2; return 1; }
        [ "$others" -ge $(($(wc -l <"$work/sentinels") - 1)) ] || { echo "sentinel $name knows $others other sentinels" >&2; return 1; }
        watch "$name" sentinel ckquorum "$store" >"$work/quorum" 2>&1 || { echo "sentinel $name: $(cat "$work/quorum")" >&2; return 1; }
      done <"$work/named"
    }
    until_true "Redis is not healthy yet" works
    table
    if [ "$changes" = 0 ]; then say "nothing to do: $summary"; else say "done: $changes commands"; fi
    if [ "$(field "$owner" 6)" != 0 ]; then say "note: $owner is the primary since a failover; failback.sh restores the declared one"; fi
  failback.sh: |
    #!/bin/sh
    # Makes the declared node (roles.md) the primary of Redis pages in home again, without losing a write that was acknowledged.
    #
    #   failback.sh          performs the failback
    #   failback.sh --plan   only shows what it would do; --dry-run does the same
    #
    # Sentinel performs the failover. It chooses the replica with the lowest priority, so the script temporarily lowers that
    # of the declared node. Writes pause on the old primary until it follows the new one (CLIENT PAUSE, about 2 s, at most 5000
    # ms). Otherwise it would accept writes for about ten more seconds, and lose them. If a check fails, the script changes
    # nothing and exits with 1.
    set -eu
    umask 077
    LC_ALL=C
    export LC_ALL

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
    # --dry-run may stand anywhere, so take it out of the arguments.
    dry_run=no
    for argument; do
        shift
        if [ "$argument" = --dry-run ]; then dry_run=yes; else set -- "$@" "$argument"; fi
    done
    plan=$dry_run
    for argument; do
      case $argument in
      --plan) plan=yes ;;
      *) misused "unknown argument $argument" ;;
      esac
    done

    # The declared layout: name host port bus shard rank first-slot last-slot zone. Rank 0 is the primary.
    layout() {
      printf '%s\n' 'redis-pages-0 redis-pages-0-0.redis-pages-nodes.cache.svc.cluster.local 6379 16379 0 0 0 16383 zone-a'
      printf '%s\n' 'redis-pages-1 redis-pages-1-0.redis-pages-nodes.cache.svc.cluster.local 6379 16379 0 1 0 16383 zone-b'
      printf '%s\n' 'redis-pages-2 redis-pages-2-0.redis-pages-nodes.cache.svc.cluster.local 6379 16379 0 2 0 16383 zone-c'
    }

    say() { printf '%s\n' "$*"; }
    fail() {
      printf '%s: %s\n' "${0##*/}" "$*" >&2
      exit 1
    }

    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    # Exit on these signals, such as a closed terminal. Otherwise the shell would skip the cleanup above.
    trap 'exit 129' HUP
    trap 'exit 130' INT
    trap 'exit 141' PIPE
    trap 'exit 143' TERM
    layout >"$work/layout"
    limit=600
    if [ -n "${HAGEN_WAIT:-}" ]; then limit=$HAGEN_WAIT; fi
    # Read the operator's password from REDISCLI_AUTH or a file, so that it never appears on a command line.
    if [ -z "${REDISCLI_AUTH:-}" ]; then
      password_file=/run/secrets/redis/operator-password
      if [ -n "${HAGEN_PASSWORD_FILE:-}" ]; then password_file=$HAGEN_PASSWORD_FILE; fi
      [ -r "$password_file" ] || fail "cannot read $password_file; set HAGEN_PASSWORD_FILE or REDISCLI_AUTH"
      REDISCLI_AUTH=$(cat "$password_file")
    fi
    export REDISCLI_AUTH

    # field NAME COLUMN: prints one value from the layout.
    field() { awk -v name="$1" -v column="$2" '$1 == name { print $column }' "$work/layout"; }

    # call SECONDS SERVER ARGUMENT…: runs redis-cli as the operator, and ends it after that time. A server that is frozen or has lost
    # power closes no connection, so redis-cli would wait for ever. SERVER is only for the message.
    call() {
      call_seconds=$1
      call_server=$2
      shift 2
      call_status=0
      timeout "$call_seconds" redis-cli --user operator --tls --cacert /run/secrets/tls/ca.crt --cert /run/secrets/tls/tls.crt --key /run/secrets/tls/tls.key "$@" || call_status=$?
      [ "$call_status" != 124 ] || say "$call_server has not answered within ${call_seconds}s" >&2
      return "$call_status"
    }

    # on NAME COMMAND…: runs one command on one node, with a timeout of ten seconds; an error reply is a failure.
    on() {
      at=$1
      shift
      call 10 "$at" -e -h "$(field "$at" 2)" -p "$(field "$at" 3)" "$@" </dev/null
    }

    # info NAME SECTION KEY: one line of INFO or, with section `cluster`, of CLUSTER INFO.
    info() {
      if [ "$2" = cluster ]; then on "$1" cluster info; else on "$1" info "$2"; fi |
        tr -d '\r' | awk -F: -v key="$3" '$1 == key { print $2 }'
    }

    # address NAME: the address of a node; CLUSTER MEET takes no host names.
    address() {
      host=$(field "$1" 2)
      case $host in
      *:*) say "$host" ;;
      *[!0-9.]*) getent hosts "$host" | awk 'NR == 1 { print $1 }' ;;
      *) say "$host" ;;
      esac
    }

    # has_caller: the end of `kubectl exec` stops no process in the pod. So roll.sh keeps touching the file HAGEN_LEASE while it
    # waits for this script, and removes it when it ends.
    has_caller() {
      [ -n "${HAGEN_LEASE:-}" ] || return 0
      lease_renewed=$(date -r "$HAGEN_LEASE" +%s 2>/dev/null) || return 1
      [ $(($(date +%s) - lease_renewed)) -lt 30 ]
    }

    # until_true WHAT COMMAND…: retries once a second until the command succeeds, for at most $limit seconds. WHAT says what is
    # wrong until then. Every step begins with such a wait, so this is also where a script without a caller ends.
    until_true() {
      what=$1
      shift
      since=$(date +%s)
      next_note=10
      while has_caller; do
        if "$@" 2>"$work/why"; then return 0; fi
        waited=$(($(date +%s) - since))
        [ "$waited" -lt "$limit" ] || fail "waited ${limit}s: $what. $(head -n 3 "$work/why")"
        if [ "$waited" -ge "$next_note" ]; then
          say "waiting (${waited}s of ${limit}s): $what. $(head -n 1 "$work/why")" >&2
          next_note=$((waited + 20))
        fi
        sleep 1
      done
      fail 'roll.sh has ended, so this script ends too'
    }

    # The sentinels: name host port zone.
    sentinels() {
      printf '%s\n' 'redis-pages-0 redis-pages-0-0.redis-pages-nodes.cache.svc.cluster.local 26379 zone-a'
      printf '%s\n' 'redis-pages-1 redis-pages-1-0.redis-pages-nodes.cache.svc.cluster.local 26379 zone-b'
      printf '%s\n' 'redis-pages-2 redis-pages-2-0.redis-pages-nodes.cache.svc.cluster.local 26379 zone-c'
    }
    sentinels >"$work/sentinels"
    store=pages

    # watch NAME COMMAND…: runs one command on one sentinel.
    watch() {
      at=$1
      shift
      call 10 "sentinel $at" -e -h "$(awk -v name="$at" '$1 == name { print $2 }' "$work/sentinels")" -p "$(awk -v name="$at" '$1 == name { print $3 }' "$work/sentinels")" "$@" </dev/null
    }

    # seen NAME KEY: one field of a sentinel's view of the primary: `ip`, `port`, `config-epoch`, `num-slaves`.
    seen() {
      watch "$1" sentinel master "$store" | tr -d '\r' | awk -v key="$2" 'NR % 2 { name = $0; next } name == key { print }'
    }

    # called HOST PORT: the declared name of an address.
    called() { awk -v host="$1" -v port="$2" '$2 == host && $3 == port { print $1 }' "$work/layout"; }

    # look all|any: asks every node and every sentinel; if one does not respond, `all` fails and `any` skips it.
    #   state: name role host port link syncing ("-" for a primary): the node's primary and its sync state
    #   named: sentinel epoch host port known-replicas other-sentinels
    look() {
      : >"$work/state"
      : >"$work/named"
      while read -r name rest; do
        if ! on "$name" info replication >"$work/view"; then
          [ "$1" = any ] || return 1
          echo "$name does not answer" >&2
          continue
        fi
        tr -d '\r' <"$work/view" | awk -F: -v name="$name" '
          { value[$1] = substr($0, length($1) + 2) }
          END {
            if (value["role"] == "master") print name, "primary", "-", "-", "-", "-"
            else print name, "replica", value["master_host"], value["master_port"], value["master_link_status"], value["master_sync_in_progress"]
          }' >>"$work/state"
      done <"$work/layout"
      while read -r name rest; do
        if ! watch "$name" sentinel master "$store" >"$work/view"; then
          [ "$1" = any ] || return 1
          echo "sentinel $name does not answer" >&2
          continue
        fi
        tr -d '\r' <"$work/view" | awk -v name="$name" '
          NR % 2 { key = $0; next } { value[key] = $0 }
          END { print name, value["config-epoch"], value["ip"], value["port"], value["num-slaves"], value["num-other-sentinels"] }' >>"$work/named"
      done <"$work/sentinels"
    }

    # primary: prints the primary according to the sentinel that knows the latest failover, and then the most replicas (F-RD-20).
    primary() {
      sort -k 2,2n -k 5,5n "$work/named" | tail -n 1 >"$work/latest"
      read -r _ _ host port _ <"$work/latest" || return 1
      found=$(called "$host" "$port")
      [ -n "$found" ] || return 1
      say "$found"
    }

    # table: prints the current roles next to the declared ones.
    table() {
      printf '%-24s %-14s %-9s %-9s %s\n' node zone declared now address
      while read -r name host port _ _ rank _ _ zone; do
        case $rank in 0) declared=primary ;; -) declared=no ;; *) declared=replica ;; esac
        now=$(awk -v name="$name" '$1 == name { print $2 }' "$work/state")
        printf '%-24s %-14s %-9s %-9s %s\n' "$name" "$zone" "$declared" "${now:--}" "$host:$port"
      done <"$work/layout"
    }

    # The running nodes can differ from the declared ones: a node that has left the blueprint serves until reshard.sh removes it.
    cp "$work/layout" "$work/declared"

    # member_name HOST PORT: the name of an undeclared node, which is its StatefulSet in Kubernetes and its address elsewhere.
    member_name() {
      case $1 in
      *-0.*-nodes.*.svc*) say "${1%%-0.*}" ;;
      *) say "$1:$2" ;;
      esac
    }

    # departing: prints the undeclared nodes that `discover` has found.
    departing() { awk '$6 == "-" { print $1 }' "$work/layout"; }

    # await_network: network policies admit a new pod only after some seconds. A node that is down must not stop the Job.
    await_network() {
      [ -n "${KUBERNETES_SERVICE_HOST:-}" ] || return 0
      network_deadline=$(($(date +%s) + 20))
      until look all 2>/dev/null || [ "$(date +%s)" -ge "$network_deadline" ]; do sleep 1; done
    }

    # drop_row FILE NAME
    drop_row() {
      awk -v name="$2" '$1 != name' "$1" >"$1.new"
      mv "$1.new" "$1"
    }

    cp "$work/sentinels" "$work/declared-sentinels"

    # reported master|replicas|sentinels: prints the host and port of each server that a declared sentinel knows to be up.
    reported() {
      while read -r reporter _; do
        if grep -q "^$reporter " "$work/declared-sentinels"; then watch "$reporter" sentinel "$1" "$store" || true; fi
      done <"$work/named" | tr -d '\r' | awk '
        previous == "ip" { host = $0 }
        previous == "port" { port = $0 }
        previous == "flags" && !/s_down/ { print host, port }
        { previous = $0 }' | sort -u
    }

    # discover all|any: like `look`, but first adds the undeclared nodes and sentinels that respond. Such a node has the rank "-".
    discover() {
      cp "$work/declared" "$work/layout"
      cp "$work/declared-sentinels" "$work/sentinels"
      look "$1" || return 1
      # An undeclared primary that no declared node follows belongs to another Redis.
      primary >/dev/null || awk '
        FILENAME ~ /state$/ { followed[$3, $4] = 1; next }
        ($3, $4) in followed { found = 1 }
        END { exit !found }' "$work/state" "$work/named" || return 0

      { reported master && reported replicas; } >"$work/reported"
      while read -r host port; do
        [ -z "$(called "$host" "$port")" ] || continue
        member=$(member_name "$host" "$port")
        say "$member $host $port - 0 - - - -" >>"$work/layout"
        on "$member" ping >/dev/null 2>&1 || drop_row "$work/layout" "$member"
      done <"$work/reported"

      reported sentinels >"$work/reported"
      while read -r host port; do
        if grep -Fq " $host $port " "$work/sentinels"; then continue; fi
        member=$(member_name "$host" "$port")
        say "$member $host $port -" >>"$work/sentinels"
        watch "$member" sentinel master "$store" >/dev/null 2>&1 || drop_row "$work/sentinels" "$member"
      done <"$work/reported"
      [ -z "$(departing)$(departing_sentinels)" ] || look "$1"
    }

    departing_sentinels() { awk '$4 == "-" { print $1 }' "$work/sentinels"; }

    target=$(awk '$6 == 0 { print $1 }' "$work/layout")

    # --- 1. Check that all nodes and sentinels respond and agree; otherwise a failback is as risky as a failover
    await_network
    discover all || fail "not every node and sentinel answers; left as it is"
    [ "$(awk '{ print $3, $4 }' "$work/named" | sort -u | wc -l)" -eq 1 ] || fail "the sentinels name different primaries; left as it is"
    owner=$(primary) || fail "the sentinels name no node of roles.md; left as it is"
    [ "$(info "$owner" replication role)" = master ] || fail "the sentinels name $owner, but it is not a primary yet; left as it is"
    if [ "$owner" = "$target" ]; then
      say "$target is the primary, as declared"
      exit 0
    fi
    asked=$(awk 'NR == 1 { print $1 }' "$work/sentinels")
    # The sentinel of a new pod has no quorum until the others reach it.
    until_true "sentinel $asked sees no quorum; left as it is" watch "$asked" sentinel ckquorum "$store" >/dev/null

    # in_sync: succeeds if the declared node replicates from the primary and has finished syncing.
    in_sync() {
      [ "$(info "$target" replication master_host):$(info "$target" replication master_port)" = "$(field "$owner" 2):$(field "$owner" 3)" ] || { echo "$target does not follow $owner" >&2; return 1; }
      [ "$(info "$target" replication master_link_status)" = up ] || { echo "$target: no link to its primary" >&2; return 1; }
      [ "$(info "$target" replication master_sync_in_progress)" = 0 ] || { echo "$target: still syncing from its primary" >&2; return 1; }
    }
    until_true "$target is not in sync" in_sync
    say "$target takes over from $owner"
    say "  $asked: sentinel failover $store"
    if [ "$plan" = yes ]; then exit 0; fi

    # --- 2. Give the target the lowest priority, so that Sentinel chooses it
    before=$(on "$target" config get replica-priority | tail -n 1)
    [ -n "$before" ] || fail "cannot read the priority of $target; left as it is"
    paused=no
    restore() {
      on "$target" config set replica-priority "$before" >/dev/null 2>&1 || true
      if [ "$paused" = yes ]; then on "$owner" client unpause >/dev/null 2>&1 || true; fi
      rm -rf "$work"
    }
    trap restore EXIT
    on "$target" config set replica-priority 1 >/dev/null
    preferred() {
      watch "$asked" sentinel replicas "$store" | tr -d '\r' | awk -v host="$(field "$target" 2)" -v port="$(field "$target" 3)" '
        NR % 2 { key = $0; next } key == "ip" { ip = $0 } key == "port" { number = $0 }
        key == "slave-priority" && ip == host && number == port && $0 == 1 { found = 1 } END { exit !found }' ||
        { echo "sentinel $asked has not seen the priority of $target (it asks every ten seconds)" >&2; return 1; }
    }
    until_true "$target is not preferred" preferred
    in_sync || fail "$target fell behind; left as it is"

    # --- 3. Pause writes until the target has caught up and is promoted
    on "$owner" client pause 5000 write >/dev/null
    paused=yes
    level() { [ "$(info "$owner" replication master_repl_offset)" -le "$(info "$target" replication slave_repl_offset)" ]; }
    tries=0
    until level; do
      tries=$((tries + 1))
      [ "$tries" -lt 20 ] || fail "$target does not catch up; left as it is"
      sleep 0.1
    done
    watch "$asked" sentinel failover "$store" >"$work/reply" 2>&1 || fail "$asked answered: $(cat "$work/reply"); left as it is"
    is_primary() { [ "$(info "$target" replication role)" = master ]; }
    tries=0
    until is_primary; do
      tries=$((tries + 1))
      # The sentinels abort a stalled failover by themselves.
      [ "$tries" -lt 300 ] || fail "$target was not promoted"
      # Renew the pause until the promotion is done.
      [ $((tries % 10)) -ne 0 ] || on "$owner" client pause 5000 write >/dev/null 2>&1 || true
      sleep 0.1
    done
    # The routers must close their connections first. A demotion answers blocked and paused clients with an error, which ends a
    # Celery worker. The sentinels tell each other at once, and the routers follow within a second.
    on "$owner" client pause $((2000 + 5000)) write >/dev/null 2>&1 || true
    sleep 3
    on "$owner" replicaof "$(field "$target" 2)" "$(field "$target" 3)" >/dev/null
    on "$owner" client kill type normal skipme yes >/dev/null || true

    # --- 4. Wait until all nodes follow the new primary
    followed() {
      look all || return 1
      [ "$(primary)" = "$target" ] || { echo "the sentinels do not name $target yet" >&2; return 1; }
      [ "$(awk '{ print $3, $4 }' "$work/named" | sort -u | wc -l)" -eq 1 ] || { echo "not every sentinel names $target yet" >&2; return 1; }
      awk -v owner="$target" -v host="$(field "$target" 2)" -v port="$(field "$target" 3)" '
        $1 != owner && ($2 == "primary" || $3 != host || $4 != port || $5 != "up" || $6 != 0) { print $1 " does not follow " owner " yet"; exit 1 }' "$work/state" >&2
    }
    until_true "not every node follows $target" followed
    say "$target is the primary, as declared"
  users.sh: |
    #!/bin/sh
    # Gives the users `app` and `default` in this pod the rights and passwords of the mounted users file. load-users.sh calls it.
    #
    #   users.sh RULES   exits with 3 unless both this script and the mounted file have these rules
    #
    # ACL LOAD would close connections, and would remove the old password in the middle of a rotation. ACL SETUSER does neither.
    set -eu
    app_rules='~* &* +@all -@admin -@dangerous +client|list +info +role'

    refuse() {
      echo "$*" >&2
      exit 3
    }

    # load PORT FILE: the commands go through standard input, because they contain the hashes of passwords.
    load() {
      accepted=$(sed -n -E 's/^user (app|default) on /ACL SETUSER \1 on /p' "$2" |
        REDISCLI_AUTH=$(cat /run/secrets/redis/operator-password) timeout 10 redis-cli -p "$1" --user operator --tls --cacert /run/secrets/tls/ca.crt --cert /run/secrets/tls/tls.crt --key /run/secrets/tls/tls.key |
        grep -c '^OK' || true)
      if [ "$accepted" != 2 ]; then
        echo "the server on port $1 has accepted $accepted of the 2 users from $2" >&2
        exit 1
      fi
    }

    [ "${1:-}" = "$app_rules" ] || refuse 'the applied manifests have other rules: render the current blueprint, and apply it'
    for user in app default; do
      mounted=$(sed -n -E "s/^user $user on( #[0-9a-f]+)+ //p" /run/secrets/redis/users.acl)
      [ "$mounted" = "$app_rules" ] || refuse "the users file in the Secret has other rules for $user: update it as README.md describes"
    done
    load 6379 /run/secrets/redis/users.acl
    load 26379 /run/secrets/redis/sentinel.acl
---
# Allow only the services that need Redis, the other nodes, the jobs below and Prometheus. DNS is allowed namespace-wide.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: redis-pages
  namespace: cache
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-pages
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: cache
    hagen.dev/region: home
  annotations:
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: cache
      app.kubernetes.io/instance: redis-pages
      app.kubernetes.io/name: redis
      app.kubernetes.io/part-of: cache
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: service
              app.kubernetes.io/name: web
              app.kubernetes.io/part-of: cache
      ports:
        - protocol: TCP
          port: 6379
        - protocol: TCP
          port: 26379
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: cache
              app.kubernetes.io/instance: redis-pages
              app.kubernetes.io/name: redis
              app.kubernetes.io/part-of: cache
      ports:
        - protocol: TCP
          port: 6379
        - protocol: TCP
          port: 26379
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: job
              app.kubernetes.io/instance: redis-pages
              app.kubernetes.io/name: redis
              app.kubernetes.io/part-of: cache
      ports:
        - protocol: TCP
          port: 6379
        - protocol: TCP
          port: 26379
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: router
              app.kubernetes.io/instance: redis-pages
              app.kubernetes.io/name: haproxy
              app.kubernetes.io/part-of: cache
      ports:
        - protocol: TCP
          port: 6379
        - protocol: TCP
          port: 26379
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: cache
              app.kubernetes.io/instance: redis-pages
              app.kubernetes.io/name: redis
              app.kubernetes.io/part-of: cache
      ports:
        - protocol: TCP
          port: 6379
        - protocol: TCP
          port: 26379
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: redis-pages-jobs
  namespace: cache
  labels:
    app.kubernetes.io/component: job
    app.kubernetes.io/instance: redis-pages
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: cache
    hagen.dev/region: home
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: job
      app.kubernetes.io/instance: redis-pages
      app.kubernetes.io/name: redis
      app.kubernetes.io/part-of: cache
  # No ingress rule, so all connections to a job are denied.
  policyTypes: [Ingress, Egress]
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: cache
              app.kubernetes.io/instance: redis-pages
              app.kubernetes.io/name: redis
              app.kubernetes.io/part-of: cache
      ports:
        - protocol: TCP
          port: 6379
        - protocol: TCP
          port: 26379
---
# Evict one pod at a time, because each holds a copy and a vote.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: redis-pages-shard-0
  namespace: cache
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-pages
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: cache
    hagen.dev/region: home
spec:
  maxUnavailable: 1
  # A broken pod must not block a node drain (R-K8-09).
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/component: cache
      app.kubernetes.io/instance: redis-pages
      app.kubernetes.io/name: redis
      app.kubernetes.io/part-of: cache
      hagen.dev/shard: '0'
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: redis-pages-0
  namespace: cache
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-pages
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: cache
    hagen.dev/node: redis-pages-0
    hagen.dev/region: home
    hagen.dev/shard: '0'
    topology.kubernetes.io/zone: zone-a
  annotations:
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
    kustomize.toolkit.fluxcd.io/substitute: disabled
    hagen.dev/rendered-digest: '838bb7bc87'
data:
  redis.conf: |
    # redis-pages-0, declared primary of pages, zone zone-a. Written by hagen: change the blueprint, not this file.
    # Redis allows no comment after a value (R-RD-02). This file does not name the primary; Sentinel decides that at run time.
    # start.sh includes this file from a separate one, where Redis stores the role. So copying this file again does not undo a
    # failover.

    # --- network
    # A pod's address changes at every restart. The NetworkPolicy controls who may connect.
    bind * -::*
    # TLS only, for clients, sentinels and replication.
    port 0
    tls-port 6379
    tls-cert-file /run/secrets/tls/tls.crt
    tls-key-file /run/secrets/tls/tls.key
    tls-ca-cert-file /run/secrets/tls/ca.crt
    tls-replication yes
    tls-auth-clients optional
    protected-mode yes
    tcp-backlog 511
    # Detect a client on a dead host after a minute. Keep idle clients connected.
    tcp-keepalive 60
    timeout 0
    maxclients 10000
    daemonize no

    # --- replication
    # The user that logs in to the primary. Its password is in the file included at the end.
    masteruser replica
    replica-announce-ip redis-pages-0-0.redis-pages-nodes.cache.svc.cluster.local
    replica-announce-port 6379
    replica-read-only yes
    repl-diskless-sync yes
    repl-diskless-sync-delay 1
    # Old data is kept until the new copy is complete on disk.
    repl-diskless-load disabled
    # In bytes: how much a replica can miss without a full resync, and when a lagging replica is disconnected.
    repl-backlog-size 134217728
    repl-backlog-ttl 3600
    client-output-buffer-limit replica 536870912 268435456 60
    client-output-buffer-limit pubsub 33554432 8388608 60
    client-output-buffer-limit normal 0 0 0

    # --- disk
    dir /data
    dbfilename dump.rdb
    appendonly yes
    appendfsync everysec
    # `yes` could lose up to 30 seconds while the file is rewritten (F-RD-13).
    no-appendfsync-on-rewrite no
    auto-aof-rewrite-percentage 100
    auto-aof-rewrite-min-size 64mb
    aof-use-rdb-preamble yes
    aof-load-truncated yes
    save 3600 1
    save 300 100
    save 60 10000
    # A cache keeps accepting writes when its disk fails.
    stop-writes-on-bgsave-error no
    rdbcompression yes
    rdbchecksum yes

    # --- memory
    # Bytes of data. The container limit is higher, for copy-on-write during a fork (R-RD-15).
    maxmemory 2147483648
    # `use: cache` (R-RD-08).
    maxmemory-policy allkeys-lru
    lazyfree-lazy-eviction yes
    lazyfree-lazy-expire yes
    lazyfree-lazy-server-del yes
    replica-lazy-flush yes

    # --- diagnostics
    loglevel notice
    logfile ""
    slowlog-log-slower-than 10000
    slowlog-max-len 512
    latency-monitor-threshold 100

    # --- authentication
    # Both files are secret. hagen never writes them; you provide them (README.md).
    aclfile /run/secrets/redis/users.acl
    acllog-max-len 128
    include /run/redis/secrets.conf
  start.sh: |
    #!/bin/sh
    # Starts Redis node redis-pages-0 of pages in its pod, in its CURRENT role. The role comes from the sentinels, not from
    # redis.conf, so a restart or a new pod address does not undo a failover.
    #
    # The role is stored in /data/redis-state.conf, which includes redis.conf. Redis rewrites it when Sentinel changes the role. This script
    # regenerates it, so nothing else in it survives a start. To avoid a second primary, the pod waits until a majority of the
    # sentinels responds, or all of them if this Redis is new; they start without any node. An empty node never starts as the
    # primary of replicas that hold data, because it would wipe them (R-RD-23).
    set -eu
    umask 077
    LC_ALL=C
    export LC_ALL
    state=/data/redis-state.conf
    self='redis-pages-0-0.redis-pages-nodes.cache.svc.cluster.local 6379'
    # While this file exists, probe.sh reports the node as live, because a restart would not end the wait.
    waiting=/run/redis/waiting
    # redis.conf cannot expand variables, so write the replication password to an in-memory file that it includes.
    {
      printf 'masterauth "'
      sed 's/[\\"]/\\&/g' /run/secrets/redis/replica-password | tr -d '\n'
      printf '"\n'
    } >/run/redis/secrets.conf

    # The sentinel in this pod never queries DNS. This file is its /etc/hosts, and this loop resolves the names for it. A name that
    # does not resolve keeps its last address.
    hosts=/run/redis/hosts
    lookups() {
      while :; do
        {
          printf '127.0.0.1 localhost\n::1 localhost\n'
          for name in redis-pages-0-0.redis-pages-nodes.cache.svc.cluster.local redis-pages-1-0.redis-pages-nodes.cache.svc.cluster.local redis-pages-2-0.redis-pages-nodes.cache.svc.cluster.local; do
            found=$(getent hosts "$name" | awk 'NR == 1 { print $1 }')
            [ -n "$found" ] || found=$(awk -v name="$name" '$2 == name { print $1 }' "$hosts")
            if [ -n "$found" ]; then echo "$found $name"; fi
          done
        } >"$hosts.new"
        # Write in place: the mount would not show a replaced file.
        [ "$(cat "$hosts.new")" = "$(cat "$hosts")" ] || cat "$hosts.new" >"$hosts"
        sleep 2
      done
    }
    lookups &

    REDISCLI_AUTH=$(cat /run/secrets/redis/replica-password)
    export REDISCLI_AUTH

    # Prints each sentinel's view: epoch host port known-replicas. A new sentinel that reached no other at its start names the declared
    # primary, and knows no replica. So a sentinel that knows replicas counts half an epoch more.
    asked() {
      while read -r host port; do
        timeout 3 redis-cli -h "$host" -p "$port" --user replica --tls --cacert /run/secrets/tls/ca.crt --cert /run/secrets/tls/tls.crt --key /run/secrets/tls/tls.key sentinel master pages </dev/null 2>/dev/null | tr -d '\r' | awk '
          NR % 2 { key = $0; next } { value[key] = $0 }
          END { if (value["ip"] != "") print value["config-epoch"] (value["num-slaves"] > 0 ? ".5" : ""), value["ip"], value["port"], value["num-slaves"] + 0 }'
      done <<SENTINELS
    redis-pages-0-0.redis-pages-nodes.cache.svc.cluster.local 26379
    redis-pages-1-0.redis-pages-nodes.cache.svc.cluster.local 26379
    redis-pages-2-0.redis-pages-nodes.cache.svc.cluster.local 26379
    SENTINELS
    }

    # consult_sentinels: sets `primary`, `replicas` and `epoch`. Fails while the primary is unknown, and puts the reason in `why`.
    consult_sentinels() {
      said=$(asked)
      answered=$(printf '%s\n' "$said" | awk 'NF { count++ } END { print count + 0 }')
      # Trust the sentinel with the latest failover. Assume that replicas exist if any sentinel knows one.
      latest=$(printf '%s\n' "$said" | sort -n | tail -n 1)
      epoch=${latest%% *}
      primary=$(echo "$latest" | cut -d ' ' -f 2,3)
      replicas=$(printf '%s\n' "$said" | awk '$4 > most { most = $4 } END { print most + 0 }')
      why="$answered of 3 sentinels answer"
      if [ "$answered" -lt 2 ]; then
        why="$why, 2 are needed to know the primary"
        return 1
      fi
      # Sentinels that have seen neither a replica nor a failover only repeat the blueprint. They may be new, or have lost their
      # disks, while a sentinel that does not answer knows another primary.
      if [ "$epoch" = 0 ] && [ "$answered" -lt 3 ]; then
        why="$why, but none of them has seen this Redis run, so all are needed to know the primary"
        return 1
      fi
    }

    # known: queries the sentinels. Fails while this node's role is unknown, and puts the reason in `why`.
    known() {
      consult_sentinels || return 1
      if [ "$primary" != "$self" ] || [ "$replicas" -eq 0 ]; then return 0; fi
      if [ ! -s "$state" ]; then
        why="this node is the primary and has no data, but there are replicas: one of them must take over first"
        return 1
      fi
    }
    told=
    until known; do
      : >"$waiting"
      [ "$why" = "$told" ] || echo "start.sh: waits: $why" >&2
      told=$why
      sleep 1
    done

    # remove_temporary_files DATA: Redis never removes the files of a snapshot, a rewrite or a sync during which it was killed. Each
    # can be as large as the data.
    remove_temporary_files() {
      for leftover in "$1"/temp-*.rdb "$1"/temp-rewriteaof-*.aof "$1"/appendonlydir/temp-*; do
        [ -f "$leftover" ] || continue
        rm -f "$leftover" && echo "${0##*/}: removed the unfinished file $leftover"
      done
    }

    # keep_copy DATA FILE: copies an append-only file before its repair.
    keep_copy() {
      copy=$1/damaged-$(date -u +%Y%m%dT%H%M%SZ)-${2##*/}
      if ! cp "$2" "$copy" || ! sync "$copy"; then
        rm -f "$copy"
        echo "${0##*/}: cannot keep a copy of $2, so it is not repaired; check the free space" >&2
        return 1
      fi
      echo "${0##*/}: kept the damaged file as $copy"
    }

    # written_length FILE: prints the length of a file without the zeros at its end. It reads blocks of 64 KiB from the end.
    written_length() {
      block=$((($(wc -c <"$1") - 1) / 65536))
      while :; do
        # A block that cannot be read must not count as zeros.
        written=$(dd if="$1" bs=65536 skip="$block" count=1 2>/dev/null | od -A n -v -t u1 | awk '
          { for (i = 1; i <= NF; i++) if ($i != 0) last = count + i; count += NF }
          END { print last + 0; exit !count }') || return 1
        if [ "$written" -gt 0 ] || [ "$block" = 0 ]; then break; fi
        block=$((block - 1))
      done
      echo $((block * 65536 + written))
    }

    # cut_zeros DATA FILE: after a power loss, the file can end in zeros where the last writes never reached the disk. A command ends
    # in a line feed, so these zeros belong to no complete one. Redis itself drops an incomplete last command, and still refuses
    # any other damage.
    cut_zeros() {
      [ "$(tail -c 1 "$2" | od -A n -t u1 | tr -d ' ')" = 0 ] || return 0
      length=$(written_length "$2") && keep_copy "$1" "$2" || return 1
      echo "${0##*/}: cutting $(($(wc -c <"$2") - length)) zeros off the end of $2"
      truncate -s "$length" "$2"
    }

    # cut_at_damage DATA FILE: drops the first damaged command, and all that follow. Only a person asks for this (primary-lost.md).
    cut_at_damage() {
      checker=$(command -v valkey-check-aof) || checker=redis-check-aof
      keep_copy "$1" "$2" && echo y | "$checker" --fix "$2"
    }

    # prepare_data DATA: call it only while no server uses the directory. If a step fails, Redis says what is wrong with its files.
    prepare_data() {
      remove_temporary_files "$1" || true
      # The request is for this start only: later damage needs a new decision.
      repair=cut_zeros
      if [ -e "$1/cut-at-damage" ] && rm -f "$1/cut-at-damage"; then repair=cut_at_damage; fi

      # Redis appends only to the last incremental file in its manifest.
      manifest=$1/appendonlydir/appendonly.aof.manifest
      [ -r "$manifest" ] || return 0
      newest=$(awk '$1 == "file" && / type i/ { name = $2 } END { print name }' "$manifest")
      [ -f "$1/appendonlydir/$newest" ] || return 0
      "$repair" "$1" "$1/appendonlydir/$newest" || true
    }
    prepare_data "${state%/*}"
    rm -f "$waiting"

    {
      echo "# Generated by start.sh at every start, rewritten by Redis when Sentinel changes the role. Do not edit."
      printf 'include %s\n' /etc/redis/redis.conf
      if [ "$primary" != "$self" ]; then echo "replicaof $primary"; fi
    } >"$state.new"
    mv "$state.new" "$state"
    echo "start.sh: the primary is $primary"
    # The server does not need this password.
    unset REDISCLI_AUTH
    sh /scripts/probe.sh renew &
    # Redis 8's image bundles JSON, search, time series and Bloom filters. Its entrypoint would load them, but this script replaces it.
    for module in /usr/local/lib/redis/modules/*.so; do
      if [ -s "$module" ] && [ -x "$module" ]; then set -- "$@" --loadmodule "$module"; fi
    done
    exec redis-server "$state" "$@"
  sentinel.conf: |
    # Sentinel redis-pages-0 of Redis pages, zone zone-a. Written by hagen: change the blueprint, not this file.
    # Sentinel writes its state into its configuration. sentinel-start.sh gives it a copy, so this file stays unchanged.

    # --- network
    bind "* -::*"
    port 0
    tls-port 26379
    tls-cert-file /run/secrets/tls/tls.crt
    tls-key-file /run/secrets/tls/tls.key
    tls-ca-cert-file /run/secrets/tls/ca.crt
    # Also use TLS to connect to nodes and other sentinels.
    tls-replication yes
    tls-auth-clients optional
    protected-mode yes
    tcp-keepalive 60
    daemonize no
    dir /data
    loglevel notice
    logfile ""

    # --- identity
    # The id survives a lost disk. A new id would count as one more sentinel, and a majority would need one more vote.
    sentinel myid d72fcfa34294998a46d1ab3a1bc3060f668aec3a
    # Use host names, because addresses can change.
    sentinel resolve-hostnames yes
    sentinel announce-hostnames yes
    sentinel announce-ip redis-pages-0-0.redis-pages-nodes.cache.svc.cluster.local
    sentinel announce-port 26379
    # Do not let clients configure scripts over the network.
    sentinel deny-scripts-reconfig yes

    # --- monitoring
    # The declared primary. After a failover, sentinel-start.sh substitutes the current one. 2 of 3 sentinels must
    # agree that it is down, and a majority must elect the sentinel that promotes a replica (F-RD-18, R-RD-25).
    sentinel monitor pages redis-pages-0-0.redis-pages-nodes.cache.svc.cluster.local 6379 2
    # The primary counts as down after this many milliseconds without a response (`nodeTimeout`).
    sentinel down-after-milliseconds pages 5000
    # Sentinel aborts a failover after this time, and retries after twice this time (F-RD-20).
    sentinel failover-timeout pages 10000
    # This many replicas sync from the new primary at once. The others keep serving their data.
    sentinel parallel-syncs pages 1

    # --- authentication
    sentinel auth-user pages sentinel
    sentinel sentinel-user sentinel
    # Both files are secret. hagen never writes them; you provide them (README.md).
    aclfile /run/secrets/redis/sentinel.acl
    include /run/redis/sentinel-secrets.conf
  sentinel-start.sh: |
    #!/bin/sh
    # Starts sentinel redis-pages-0 of Redis pages with its saved state. Sentinel writes to the copy in /data/sentinel-state.conf, never to
    # sentinel.conf. Every start regenerates that copy from sentinel.conf and the saved state: the primary,
    # its replicas, the other sentinels and the epochs. So a change to sentinel.conf applies at the next start
    # and does not undo a failover.
    #
    #   sentinel-start.sh [--NAME VALUE]…   the options go to redis-server; its unit or pod calls this
    #   --dry-run                           says which primary the sentinel would monitor, and changes nothing
    #
    # After a lost disk, the script asks the other sentinels for the current primary and its replicas. A sentinel that knows no
    # replica could be elected to lead a failover, and would fail.
    set -eu
    umask 077
    LC_ALL=C
    export LC_ALL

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
    # --dry-run may stand anywhere, so take it out of the arguments.
    dry_run=no
    for argument; do
        shift
        if [ "$argument" = --dry-run ]; then dry_run=yes; else set -- "$@" "$argument"; fi
    done
    # would STEP…: a dry run prints the steps and ends here. A real run goes on.
    would() {
        [ "$dry_run" = yes ] || return 0
        printf 'would %s\n' "$@"
        echo 'dry run: nothing was changed'
        exit 0
    }

    # Only redis-server knows its options, but each has the form --NAME VALUE. Refuse anything else before the state is rewritten.
    open=
    for argument; do
      case $open:$argument in
      :--?*) open=$argument ;;
      ?*:--?*) break ;;
      *) open= ;;
      esac
    done
    [ -z "$open" ] || misused "unknown argument $open: options of redis-server have the form --NAME VALUE"
    case ${1---none} in --?*) ;; *) misused "unknown argument $1" ;; esac

    state=/data/sentinel-state.conf
    config=/etc/redis/sentinel.conf
    store=pages

    monitor=
    kept=
    if [ -s "$state" ]; then
      monitor=$(awk -v store="$store" '$1 == "sentinel" && $2 == "monitor" && $3 == store { print $4, $5 }' "$state")
      kept=$(awk -v store="$store" '
        $1 == "sentinel" && ($2 == "current-epoch" || $3 == store && $2 ~ /^(config-epoch|leader-epoch|known-replica|known-sentinel)$/)' "$state")
    fi

    # ask HOST PORT COMMAND…: runs a command on another sentinel.
    ask() {
      at=$1
      number=$2
      shift 2
      timeout 3 redis-cli -h "$at" -p "$number" --user sentinel --tls --cacert /run/secrets/tls/ca.crt --cert /run/secrets/tls/tls.crt --key /run/secrets/tls/tls.key "$@" </dev/null 2>/dev/null | tr -d '\r'
    }
    # Prints the view of each other sentinel: epoch host port, then that sentinel's address. One that knows replicas counts half an
    # epoch more than a new one, which only repeats the blueprint.
    asked() {
      while read -r host port; do
        ask "$host" "$port" sentinel master "$store" | awk -v from="$host $port" '
          NR % 2 { key = $0; next } { value[key] = $0 }
          END { if (value["ip"] != "") print value["config-epoch"] (value["num-slaves"] > 0 ? ".5" : ""), value["ip"], value["port"], from }'
      done <<SENTINELS
    redis-pages-1-0.redis-pages-nodes.cache.svc.cluster.local 26379
    redis-pages-2-0.redis-pages-nodes.cache.svc.cluster.local 26379
    SENTINELS
    }
    # has_history: succeeds if the saved state has a replica or a failover. Otherwise its primary may be a guess of an earlier start.
    has_history() { printf '%s\n' "$kept" | awk '$2 == "known-replica" || $2 == "config-epoch" && $4 > 0 { seen = 1 } END { exit !seen }'; }
    if ! has_history; then
      REDISCLI_AUTH=$(cat /run/secrets/redis/sentinel-password)
      export REDISCLI_AUTH
      said=$(asked | sort -n | tail -n 1)
      # Another guess is no reason to give up the saved primary.
      if [ -n "$monitor" ] && [ "${said%% *}" = 0 ]; then said=; fi
      [ -n "$monitor" ] || monitor='redis-pages-0-0.redis-pages-nodes.cache.svc.cluster.local 6379'
      if [ -n "$said" ]; then
        read -r _ host port from number <<SAID
    $said
    SAID
        monitor="$host $port"
        kept=$(printf '%s\n' "$kept" && ask "$from" "$number" sentinel replicas "$store" | awk -v store="$store" '
          NR % 2 { key = $0; next } key == "ip" { ip = $0 } key == "port" { print "sentinel known-replica", store, ip, $0 }')
      fi
      unset REDISCLI_AUTH
    fi
    would "write $state, and start a sentinel that monitors $monitor"
    # sentinel.conf expands no variables: the password of sentinel goes into a file in memory that it includes.
    quoted=$(sed 's/[\\"]/\\&/g' /run/secrets/redis/sentinel-password | tr -d '\n')
    {
      printf 'sentinel auth-pass %s "%s"\n' "$store" "$quoted"
      printf 'sentinel sentinel-pass "%s"\n' "$quoted"
    } >/run/redis/sentinel-secrets.conf

    {
      echo "# Generated by sentinel-start.sh at every start, rewritten by Sentinel. Do not edit."
      grep -v -e '^#' -e '^$' -e '^sentinel monitor ' "$config"
      echo "sentinel monitor $store $monitor 1000"
      if [ -n "$kept" ]; then printf '%s\n' "$kept"; fi
    } >"$state.new"
    mv "$state.new" "$state"

    # A new pod has a new address, and the other sentinels keep trying the old one for 15 s, or as long as DNS gives it to them. If
    # they held an election then, this sentinel would not hear of it, and would start a second failover. So it starts with a quorum
    # that cannot be met: it votes, but starts no failover.
    ask_self() {
      timeout 3 redis-cli -e -h localhost -p 26379 --user operator --tls --insecure --cert /run/secrets/tls/tls.crt --key /run/secrets/tls/tls.key "$@" </dev/null 2>/dev/null
    }

    # standing: prints how this sentinel stands with its peers. A peer names its connection after the start of its id.
    #   reached   every peer has a connection to it
    #   safe      every peer that runs has one, or too few run to hold an election without it
    #   unheard   the peers could hold an election without it
    standing() {
      clients=$(ask_self client list) && peers=$(ask_self sentinel sentinels "$store") || return 1
      printf '%s\n' "$clients" "$peers" | awk -v declared=3 '
        match($0, / name=sentinel-[0-9a-f]+-cmd /) { connected[substr($0, RSTART + 15, 8)] = 1 }
        previous == "runid" { id = substr($0, 1, 8) }
        previous == "last-ok-ping-reply" {
          known++
          if (id in connected) reached++
          if ($0 <= 2500) running++
          if ($0 <= 2500 && !(id in connected)) unheard++
        }
        { previous = $0 }
        END {
          if (reached == known && known >= declared - 1) print "reached"
          else print (unheard && running > (known + 1) / 2 ? "unheard" : "safe")
        }'
    }

    # lead_once_reached: sets the real quorum whenever that is safe, so that a lost peer delays no failover. After two minutes the
    # address is no longer new, and the quorum stays.
    lead_once_reached() {
      # The sentinel reads its users only at its start, so keep the password of that moment.
      REDISCLI_AUTH=$(cat /run/secrets/redis/operator-password)
      export REDISCLI_AUTH
      quorum=1000
      deadline=$(($(date +%s) + 120))
      while sleep 1; do
        now=$(standing) || continue
        if [ "$(date +%s)" -ge "$deadline" ]; then now=reached; fi
        wanted=2
        if [ "$now" = unheard ]; then wanted=1000; fi
        if [ "$wanted" != "$quorum" ]; then
          ask_self sentinel set "$store" quorum "$wanted" >/dev/null || continue
          quorum=$wanted
        fi
        [ "$now" != reached ] || return 0
      done
    }
    lead_once_reached &
    sh /scripts/probe.sh renew $$ 0 6 &
    exec redis-server "$state" --sentinel "$@"
---
# Declared primary, and a sentinel, zone zone-a.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis-pages-0
  namespace: cache
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-pages
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: cache
    hagen.dev/node: redis-pages-0
    hagen.dev/region: home
    hagen.dev/shard: '0'
    topology.kubernetes.io/zone: zone-a
  annotations:
    # To protect the data, stop GitOps tools from deleting this when it leaves the repository or its application is deleted.
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    # Shows roll.sh whether the API server has accepted this version of the StatefulSet.
    hagen.dev/rendered-digest: '838bb7bc87'
spec:
  replicas: 1
  serviceName: redis-pages-nodes
  # All StatefulSets are applied at once; roll.sh restarts their pods one after another, replicas first.
  updateStrategy:
    type: OnDelete
  # Keep the volume, because it holds the node's identity and data.
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/component: cache
      app.kubernetes.io/instance: redis-pages
      app.kubernetes.io/name: redis
      app.kubernetes.io/part-of: cache
      hagen.dev/node: redis-pages-0
  template:
    metadata:
      labels:
        app.kubernetes.io/component: cache
        app.kubernetes.io/instance: redis-pages
        app.kubernetes.io/managed-by: hagen
        app.kubernetes.io/name: redis
        app.kubernetes.io/part-of: cache
        hagen.dev/node: redis-pages-0
        hagen.dev/region: home
        hagen.dev/shard: '0'
        topology.kubernetes.io/zone: zone-a
      annotations:
        # A configuration change creates a new revision, so that roll.sh finds the outdated pods.
        hagen.dev/configuration: '2d9556e3b2'
    spec:
      automountServiceAccountToken: false
      # Variables such as REDIS_PORT for every Service would reach redis_exporter.
      enableServiceLinks: false
      # Time for the handover to a replica and the last write to disk.
      terminationGracePeriodSeconds: 160
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      # A zonal volume cannot move, so the shard fails over instead. A node that is only cut off keeps its pod (R-K8-27).
      tolerations:
        - key: node.kubernetes.io/not-ready
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 300
        - key: node.kubernetes.io/unreachable
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 300
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - key: topology.kubernetes.io/zone
                    operator: In
                    values:
                      - zone-a
        podAntiAffinity:
          # Never put two copies of a shard on one host. Separate the other nodes too, if there is capacity.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/component: cache
                  app.kubernetes.io/instance: redis-pages
                  app.kubernetes.io/name: redis
                  app.kubernetes.io/part-of: cache
                  hagen.dev/shard: '0'
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: cache
                    app.kubernetes.io/instance: redis-pages
                    app.kubernetes.io/name: redis
                    app.kubernetes.io/part-of: cache
      # Do not wait for a name server in a lost zone. start.sh and the replicas retry.
      dnsConfig:
        options:
          - name: timeout
            value: '1'
          - name: attempts
            value: '1'
      # Create the sentinel's /etc/hosts before it is mounted. start.sh keeps it up to date.
      initContainers:
        - name: hosts
          image: registry.example.com/redis:7.2.5@sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb6
          imagePullPolicy: IfNotPresent
          command: [sh, /scripts/probe.sh, hosts]
          resources:
            requests:
              cpu: 10m
              memory: 32Mi
            limits:
              memory: 32Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: scripts
              mountPath: /scripts
              readOnly: true
            - name: run
              mountPath: /run/redis
      containers:
        - name: redis
          image: registry.example.com/redis:7.2.5@sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb6
          imagePullPolicy: IfNotPresent
          # Takes its role from the sentinels, and announces the pod name, because a restart changes the address (R-RD-17).
          command: [sh, /etc/redis/start.sh]
          ports:
            - name: redis
              containerPort: 6379
              protocol: TCP
          resources:
            requests:
              cpu: '500m'
              memory: '3414Mi'
            limits:
              # maxmemory 2Gi / 0.6: headroom for copy-on-write during a fork (R-RD-15)
              memory: '3414Mi'
          # Loading the data counts as started: only a process that does not answer at all is restarted.
          startupProbe:
            exec:
              command: [sh, /scripts/probe.sh, live]
            periodSeconds: 5
            timeoutSeconds: 4
            failureThreshold: 60
          livenessProbe:
            exec:
              command: [sh, /scripts/probe.sh, live]
            periodSeconds: 10
            timeoutSeconds: 4
            failureThreshold: 6
          readinessProbe:
            exec:
              command: [sh, /scripts/probe.sh, ready]
            periodSeconds: 5
            timeoutSeconds: 4
            failureThreshold: 3
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - /scripts/handover.sh
                  - --stop
                  - redis-pages-0
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: data
              mountPath: /data
            - name: configuration
              mountPath: /etc/redis
              readOnly: true
            - name: scripts
              mountPath: /scripts
              readOnly: true
            - name: run
              mountPath: /run/redis
            - name: tmp
              mountPath: /tmp
            - name: secrets
              mountPath: /run/secrets/redis
              readOnly: true
            - name: certificates
              mountPath: /run/secrets/tls
              readOnly: true
        - name: sentinel
          image: registry.example.com/redis:7.2.5@sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb6
          imagePullPolicy: IfNotPresent
          # Starts from the state saved on the node's volume, which names the primary.
          command: [sh, /etc/redis/sentinel-start.sh]
          ports:
            - name: sentinel
              containerPort: 26379
              protocol: TCP
          resources:
            requests:
              cpu: 20m
              memory: 64Mi
            limits:
              memory: 64Mi
          startupProbe:
            exec:
              command: [sh, /scripts/probe.sh, sentinel]
            periodSeconds: 5
            timeoutSeconds: 4
            failureThreshold: 24
          livenessProbe:
            exec:
              command: [sh, /scripts/probe.sh, sentinel]
            periodSeconds: 10
            timeoutSeconds: 4
            failureThreshold: 6
          readinessProbe:
            exec:
              command: [sh, /scripts/probe.sh, sentinel]
            periodSeconds: 5
            timeoutSeconds: 4
            failureThreshold: 3
          lifecycle:
            preStop:
              exec:
                # Keep voting until the node in this pod has handed over.
                command: [sh, /scripts/probe.sh, outlive]
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            # The sentinel must never query DNS. A lookup blocks it, and after two blocked seconds it makes no decisions for half
            # a minute (TILT).
            - name: run
              mountPath: /etc/hosts
              subPath: hosts
              readOnly: true
            - name: data
              mountPath: /data
            - name: configuration
              mountPath: /etc/redis
              readOnly: true
            - name: scripts
              mountPath: /scripts
              readOnly: true
            - name: run
              mountPath: /run/redis
            - name: tmp
              mountPath: /tmp
            - name: secrets
              mountPath: /run/secrets/redis
              readOnly: true
            - name: certificates
              mountPath: /run/secrets/tls
              readOnly: true
      # `run` is in memory, because it holds the passwords that nodes and sentinels log in with.
      volumes:
        - name: configuration
          configMap:
            name: redis-pages-0
        - name: scripts
          configMap:
            name: redis-pages-scripts
        - name: run
          emptyDir:
            medium: Memory
            sizeLimit: '1Mi'
        - name: tmp
          emptyDir:
            sizeLimit: '16Mi'
        - name: secrets
          projected:
            defaultMode: 288
            sources:
              - secret:
                  name: redis-pages
                  items:
                    - key: users.acl
                      path: users.acl
                    - key: replica-password
                      path: replica-password
                    - key: operator-password
                      path: operator-password
                    - key: sentinel.acl
                      path: sentinel.acl
                    - key: sentinel-password
                      path: sentinel-password
        - name: certificates
          secret:
            secretName: redis-pages-tls
            defaultMode: 288
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/component: cache
          app.kubernetes.io/instance: redis-pages
          app.kubernetes.io/name: redis
          app.kubernetes.io/part-of: cache
          hagen.dev/node: redis-pages-0
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: '10240Mi'
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: redis-pages-1
  namespace: cache
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-pages
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: cache
    hagen.dev/node: redis-pages-1
    hagen.dev/region: home
    hagen.dev/shard: '0'
    topology.kubernetes.io/zone: zone-b
  annotations:
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
    kustomize.toolkit.fluxcd.io/substitute: disabled
    hagen.dev/rendered-digest: dffbc756d0
data:
  redis.conf: |
    # redis-pages-1, declared replica of pages, zone zone-b. Written by hagen: change the blueprint, not this file.
    # Redis allows no comment after a value (R-RD-02). This file does not name the primary; Sentinel decides that at run time.
    # start.sh includes this file from a separate one, where Redis stores the role. So copying this file again does not undo a
    # failover.

    # --- network
    # A pod's address changes at every restart. The NetworkPolicy controls who may connect.
    bind * -::*
    # TLS only, for clients, sentinels and replication.
    port 0
    tls-port 6379
    tls-cert-file /run/secrets/tls/tls.crt
    tls-key-file /run/secrets/tls/tls.key
    tls-ca-cert-file /run/secrets/tls/ca.crt
    tls-replication yes
    tls-auth-clients optional
    protected-mode yes
    tcp-backlog 511
    # Detect a client on a dead host after a minute. Keep idle clients connected.
    tcp-keepalive 60
    timeout 0
    maxclients 10000
    daemonize no

    # --- replication
    # The user that logs in to the primary. Its password is in the file included at the end.
    masteruser replica
    replica-announce-ip redis-pages-1-0.redis-pages-nodes.cache.svc.cluster.local
    replica-announce-port 6379
    replica-read-only yes
    repl-diskless-sync yes
    repl-diskless-sync-delay 1
    # Old data is kept until the new copy is complete on disk.
    repl-diskless-load disabled
    # In bytes: how much a replica can miss without a full resync, and when a lagging replica is disconnected.
    repl-backlog-size 134217728
    repl-backlog-ttl 3600
    client-output-buffer-limit replica 536870912 268435456 60
    client-output-buffer-limit pubsub 33554432 8388608 60
    client-output-buffer-limit normal 0 0 0

    # --- disk
    dir /data
    dbfilename dump.rdb
    appendonly yes
    appendfsync everysec
    # `yes` could lose up to 30 seconds while the file is rewritten (F-RD-13).
    no-appendfsync-on-rewrite no
    auto-aof-rewrite-percentage 100
    auto-aof-rewrite-min-size 64mb
    aof-use-rdb-preamble yes
    aof-load-truncated yes
    save 3600 1
    save 300 100
    save 60 10000
    # A cache keeps accepting writes when its disk fails.
    stop-writes-on-bgsave-error no
    rdbcompression yes
    rdbchecksum yes

    # --- memory
    # Bytes of data. The container limit is higher, for copy-on-write during a fork (R-RD-15).
    maxmemory 2147483648
    # `use: cache` (R-RD-08).
    maxmemory-policy allkeys-lru
    lazyfree-lazy-eviction yes
    lazyfree-lazy-expire yes
    lazyfree-lazy-server-del yes
    replica-lazy-flush yes

    # --- diagnostics
    loglevel notice
    logfile ""
    slowlog-log-slower-than 10000
    slowlog-max-len 512
    latency-monitor-threshold 100

    # --- authentication
    # Both files are secret. hagen never writes them; you provide them (README.md).
    aclfile /run/secrets/redis/users.acl
    acllog-max-len 128
    include /run/redis/secrets.conf
  start.sh: |
    #!/bin/sh
    # Starts Redis node redis-pages-1 of pages in its pod, in its CURRENT role. The role comes from the sentinels, not from
    # redis.conf, so a restart or a new pod address does not undo a failover.
    #
    # The role is stored in /data/redis-state.conf, which includes redis.conf. Redis rewrites it when Sentinel changes the role. This script
    # regenerates it, so nothing else in it survives a start. To avoid a second primary, the pod waits until a majority of the
    # sentinels responds, or all of them if this Redis is new; they start without any node. An empty node never starts as the
    # primary of replicas that hold data, because it would wipe them (R-RD-23).
    set -eu
    umask 077
    LC_ALL=C
    export LC_ALL
    state=/data/redis-state.conf
    self='redis-pages-1-0.redis-pages-nodes.cache.svc.cluster.local 6379'
    # While this file exists, probe.sh reports the node as live, because a restart would not end the wait.
    waiting=/run/redis/waiting
    # redis.conf cannot expand variables, so write the replication password to an in-memory file that it includes.
    {
      printf 'masterauth "'
      sed 's/[\\"]/\\&/g' /run/secrets/redis/replica-password | tr -d '\n'
      printf '"\n'
    } >/run/redis/secrets.conf

    # The sentinel in this pod never queries DNS. This file is its /etc/hosts, and this loop resolves the names for it. A name that
    # does not resolve keeps its last address.
    hosts=/run/redis/hosts
    lookups() {
      while :; do
        {
          printf '127.0.0.1 localhost\n::1 localhost\n'
          for name in redis-pages-0-0.redis-pages-nodes.cache.svc.cluster.local redis-pages-1-0.redis-pages-nodes.cache.svc.cluster.local redis-pages-2-0.redis-pages-nodes.cache.svc.cluster.local; do
            found=$(getent hosts "$name" | awk 'NR == 1 { print $1 }')
            [ -n "$found" ] || found=$(awk -v name="$name" '$2 == name { print $1 }' "$hosts")
            if [ -n "$found" ]; then echo "$found $name"; fi
          done
        } >"$hosts.new"
        # Write in place: the mount would not show a replaced file.
        [ "$(cat "$hosts.new")" = "$(cat "$hosts")" ] || cat "$hosts.new" >"$hosts"
        sleep 2
      done
    }
    lookups &

    REDISCLI_AUTH=$(cat /run/secrets/redis/replica-password)
    export REDISCLI_AUTH

    # Prints each sentinel's view: epoch host port known-replicas. A new sentinel that reached no other at its start names the declared
    # primary, and knows no replica. So a sentinel that knows replicas counts half an epoch more.
    asked() {
      while read -r host port; do
        timeout 3 redis-cli -h "$host" -p "$port" --user replica --tls --cacert /run/secrets/tls/ca.crt --cert /run/secrets/tls/tls.crt --key /run/secrets/tls/tls.key sentinel master pages </dev/null 2>/dev/null | tr -d '\r' | awk '
          NR % 2 { key = $0; next } { value[key] = $0 }
          END { if (value["ip"] != "") print value["config-epoch"] (value["num-slaves"] > 0 ? ".5" : ""), value["ip"], value["port"], value["num-slaves"] + 0 }'
      done <<SENTINELS
    redis-pages-0-0.redis-pages-nodes.cache.svc.cluster.local 26379
    redis-pages-1-0.redis-pages-nodes.cache.svc.cluster.local 26379
    redis-pages-2-0.redis-pages-nodes.cache.svc.cluster.local 26379
    SENTINELS
    }

    # consult_sentinels: sets `primary`, `replicas` and `epoch`. Fails while the primary is unknown, and puts the reason in `why`.
    consult_sentinels() {
      said=$(asked)
      answered=$(printf '%s\n' "$said" | awk 'NF { count++ } END { print count + 0 }')
      # Trust the sentinel with the latest failover. Assume that replicas exist if any sentinel knows one.
      latest=$(printf '%s\n' "$said" | sort -n | tail -n 1)
      epoch=${latest%% *}
      primary=$(echo "$latest" | cut -d ' ' -f 2,3)
      replicas=$(printf '%s\n' "$said" | awk '$4 > most { most = $4 } END { print most + 0 }')
      why="$answered of 3 sentinels answer"
      if [ "$answered" -lt 2 ]; then
        why="$why, 2 are needed to know the primary"
        return 1
      fi
      # Sentinels that have seen neither a replica nor a failover only repeat the blueprint. They may be new, or have lost their
      # disks, while a sentinel that does not answer knows another primary.
      if [ "$epoch" = 0 ] && [ "$answered" -lt 3 ]; then
        why="$why, but none of them has seen this Redis run, so all are needed to know the primary"
        return 1
      fi
    }

    # known: queries the sentinels. Fails while this node's role is unknown, and puts the reason in `why`.
    known() {
      consult_sentinels || return 1
      if [ "$primary" != "$self" ] || [ "$replicas" -eq 0 ]; then return 0; fi
      if [ ! -s "$state" ]; then
        why="this node is the primary and has no data, but there are replicas: one of them must take over first"
        return 1
      fi
    }
    told=
    until known; do
      : >"$waiting"
      [ "$why" = "$told" ] || echo "start.sh: waits: $why" >&2
      told=$why
      sleep 1
    done

    # remove_temporary_files DATA: Redis never removes the files of a snapshot, a rewrite or a sync during which it was killed. Each
    # can be as large as the data.
    remove_temporary_files() {
      for leftover in "$1"/temp-*.rdb "$1"/temp-rewriteaof-*.aof "$1"/appendonlydir/temp-*; do
        [ -f "$leftover" ] || continue
        rm -f "$leftover" && echo "${0##*/}: removed the unfinished file $leftover"
      done
    }

    # keep_copy DATA FILE: copies an append-only file before its repair.
    keep_copy() {
      copy=$1/damaged-$(date -u +%Y%m%dT%H%M%SZ)-${2##*/}
      if ! cp "$2" "$copy" || ! sync "$copy"; then
        rm -f "$copy"
        echo "${0##*/}: cannot keep a copy of $2, so it is not repaired; check the free space" >&2
        return 1
      fi
      echo "${0##*/}: kept the damaged file as $copy"
    }

    # written_length FILE: prints the length of a file without the zeros at its end. It reads blocks of 64 KiB from the end.
    written_length() {
      block=$((($(wc -c <"$1") - 1) / 65536))
      while :; do
        # A block that cannot be read must not count as zeros.
        written=$(dd if="$1" bs=65536 skip="$block" count=1 2>/dev/null | od -A n -v -t u1 | awk '
          { for (i = 1; i <= NF; i++) if ($i != 0) last = count + i; count += NF }
          END { print last + 0; exit !count }') || return 1
        if [ "$written" -gt 0 ] || [ "$block" = 0 ]; then break; fi
        block=$((block - 1))
      done
      echo $((block * 65536 + written))
    }

    # cut_zeros DATA FILE: after a power loss, the file can end in zeros where the last writes never reached the disk. A command ends
    # in a line feed, so these zeros belong to no complete one. Redis itself drops an incomplete last command, and still refuses
    # any other damage.
    cut_zeros() {
      [ "$(tail -c 1 "$2" | od -A n -t u1 | tr -d ' ')" = 0 ] || return 0
      length=$(written_length "$2") && keep_copy "$1" "$2" || return 1
      echo "${0##*/}: cutting $(($(wc -c <"$2") - length)) zeros off the end of $2"
      truncate -s "$length" "$2"
    }

    # cut_at_damage DATA FILE: drops the first damaged command, and all that follow. Only a person asks for this (primary-lost.md).
    cut_at_damage() {
      checker=$(command -v valkey-check-aof) || checker=redis-check-aof
      keep_copy "$1" "$2" && echo y | "$checker" --fix "$2"
    }

    # prepare_data DATA: call it only while no server uses the directory. If a step fails, Redis says what is wrong with its files.
    prepare_data() {
      remove_temporary_files "$1" || true
      # The request is for this start only: later damage needs a new decision.
      repair=cut_zeros
      if [ -e "$1/cut-at-damage" ] && rm -f "$1/cut-at-damage"; then repair=cut_at_damage; fi

      # Redis appends only to the last incremental file in its manifest.
      manifest=$1/appendonlydir/appendonly.aof.manifest
      [ -r "$manifest" ] || return 0
      newest=$(awk '$1 == "file" && / type i/ { name = $2 } END { print name }' "$manifest")
      [ -f "$1/appendonlydir/$newest" ] || return 0
      "$repair" "$1" "$1/appendonlydir/$newest" || true
    }
    prepare_data "${state%/*}"
    rm -f "$waiting"

    {
      echo "# Generated by start.sh at every start, rewritten by Redis when Sentinel changes the role. Do not edit."
      printf 'include %s\n' /etc/redis/redis.conf
      if [ "$primary" != "$self" ]; then echo "replicaof $primary"; fi
    } >"$state.new"
    mv "$state.new" "$state"
    echo "start.sh: the primary is $primary"
    # The server does not need this password.
    unset REDISCLI_AUTH
    sh /scripts/probe.sh renew &
    # Redis 8's image bundles JSON, search, time series and Bloom filters. Its entrypoint would load them, but this script replaces it.
    for module in /usr/local/lib/redis/modules/*.so; do
      if [ -s "$module" ] && [ -x "$module" ]; then set -- "$@" --loadmodule "$module"; fi
    done
    exec redis-server "$state" "$@"
  sentinel.conf: |
    # Sentinel redis-pages-1 of Redis pages, zone zone-b. Written by hagen: change the blueprint, not this file.
    # Sentinel writes its state into its configuration. sentinel-start.sh gives it a copy, so this file stays unchanged.

    # --- network
    bind "* -::*"
    port 0
    tls-port 26379
    tls-cert-file /run/secrets/tls/tls.crt
    tls-key-file /run/secrets/tls/tls.key
    tls-ca-cert-file /run/secrets/tls/ca.crt
    # Also use TLS to connect to nodes and other sentinels.
    tls-replication yes
    tls-auth-clients optional
    protected-mode yes
    tcp-keepalive 60
    daemonize no
    dir /data
    loglevel notice
    logfile ""

    # --- identity
    # The id survives a lost disk. A new id would count as one more sentinel, and a majority would need one more vote.
    sentinel myid 77444fb9e9ebff12323614cd76d7772b7415108b
    # Use host names, because addresses can change.
    sentinel resolve-hostnames yes
    sentinel announce-hostnames yes
    sentinel announce-ip redis-pages-1-0.redis-pages-nodes.cache.svc.cluster.local
    sentinel announce-port 26379
    # Do not let clients configure scripts over the network.
    sentinel deny-scripts-reconfig yes

    # --- monitoring
    # The declared primary. After a failover, sentinel-start.sh substitutes the current one. 2 of 3 sentinels must
    # agree that it is down, and a majority must elect the sentinel that promotes a replica (F-RD-18, R-RD-25).
    sentinel monitor pages redis-pages-0-0.redis-pages-nodes.cache.svc.cluster.local 6379 2
    # The primary counts as down after this many milliseconds without a response (`nodeTimeout`).
    sentinel down-after-milliseconds pages 5000
    # Sentinel aborts a failover after this time, and retries after twice this time (F-RD-20).
    sentinel failover-timeout pages 10000
    # This many replicas sync from the new primary at once. The others keep serving their data.
    sentinel parallel-syncs pages 1

    # --- authentication
    sentinel auth-user pages sentinel
    sentinel sentinel-user sentinel
    # Both files are secret. hagen never writes them; you provide them (README.md).
    aclfile /run/secrets/redis/sentinel.acl
    include /run/redis/sentinel-secrets.conf
  sentinel-start.sh: |
    #!/bin/sh
    # Starts sentinel redis-pages-1 of Redis pages with its saved state. Sentinel writes to the copy in /data/sentinel-state.conf, never to
    # sentinel.conf. Every start regenerates that copy from sentinel.conf and the saved state: the primary,
    # its replicas, the other sentinels and the epochs. So a change to sentinel.conf applies at the next start
    # and does not undo a failover.
    #
    #   sentinel-start.sh [--NAME VALUE]…   the options go to redis-server; its unit or pod calls this
    #   --dry-run                           says which primary the sentinel would monitor, and changes nothing
    #
    # After a lost disk, the script asks the other sentinels for the current primary and its replicas. A sentinel that knows no
    # replica could be elected to lead a failover, and would fail.
    set -eu
    umask 077
    LC_ALL=C
    export LC_ALL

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
    # --dry-run may stand anywhere, so take it out of the arguments.
    dry_run=no
    for argument; do
        shift
        if [ "$argument" = --dry-run ]; then dry_run=yes; else set -- "$@" "$argument"; fi
    done
    # would STEP…: a dry run prints the steps and ends here. A real run goes on.
    would() {
        [ "$dry_run" = yes ] || return 0
        printf 'would %s\n' "$@"
        echo 'dry run: nothing was changed'
        exit 0
    }

    # Only redis-server knows its options, but each has the form --NAME VALUE. Refuse anything else before the state is rewritten.
    open=
    for argument; do
      case $open:$argument in
      :--?*) open=$argument ;;
      ?*:--?*) break ;;
      *) open= ;;
      esac
    done
    [ -z "$open" ] || misused "unknown argument $open: options of redis-server have the form --NAME VALUE"
    case ${1---none} in --?*) ;; *) misused "unknown argument $1" ;; esac

    state=/data/sentinel-state.conf
    config=/etc/redis/sentinel.conf
    store=pages

    monitor=
    kept=
    if [ -s "$state" ]; then
      monitor=$(awk -v store="$store" '$1 == "sentinel" && $2 == "monitor" && $3 == store { print $4, $5 }' "$state")
      kept=$(awk -v store="$store" '
        $1 == "sentinel" && ($2 == "current-epoch" || $3 == store && $2 ~ /^(config-epoch|leader-epoch|known-replica|known-sentinel)$/)' "$state")
    fi

    # ask HOST PORT COMMAND…: runs a command on another sentinel.
    ask() {
      at=$1
      number=$2
      shift 2
      timeout 3 redis-cli -h "$at" -p "$number" --user sentinel --tls --cacert /run/secrets/tls/ca.crt --cert /run/secrets/tls/tls.crt --key /run/secrets/tls/tls.key "$@" </dev/null 2>/dev/null | tr -d '\r'
    }
    # Prints the view of each other sentinel: epoch host port, then that sentinel's address. One that knows replicas counts half an
    # epoch more than a new one, which only repeats the blueprint.
    asked() {
      while read -r host port; do
        ask "$host" "$port" sentinel master "$store" | awk -v from="$host $port" '
          NR % 2 { key = $0; next } { value[key] = $0 }
          END { if (value["ip"] != "") print value["config-epoch"] (value["num-slaves"] > 0 ? ".5" : ""), value["ip"], value["port"], from }'
      done <<SENTINELS
    redis-pages-0-0.redis-pages-nodes.cache.svc.cluster.local 26379
    redis-pages-2-0.redis-pages-nodes.cache.svc.cluster.local 26379
    SENTINELS
    }
    # has_history: succeeds if the saved state has a replica or a failover. Otherwise its primary may be a guess of an earlier start.
    has_history() { printf '%s\n' "$kept" | awk '$2 == "known-replica" || $2 == "config-epoch" && $4 > 0 { seen = 1 } END { exit !seen }'; }
    if ! has_history; then
      REDISCLI_AUTH=$(cat /run/secrets/redis/sentinel-password)
      export REDISCLI_AUTH
      said=$(asked | sort -n | tail -n 1)
      # Another guess is no reason to give up the saved primary.
      if [ -n "$monitor" ] && [ "${said%% *}" = 0 ]; then said=; fi
      [ -n "$monitor" ] || monitor='redis-pages-0-0.redis-pages-nodes.cache.svc.cluster.local 6379'
      if [ -n "$said" ]; then
        read -r _ host port from number <<SAID
    $said
    SAID
        monitor="$host $port"
        kept=$(printf '%s\n' "$kept" && ask "$from" "$number" sentinel replicas "$store" | awk -v store="$store" '
          NR % 2 { key = $0; next } key == "ip" { ip = $0 } key == "port" { print "sentinel known-replica", store, ip, $0 }')
      fi
      unset REDISCLI_AUTH
    fi
    would "write $state, and start a sentinel that monitors $monitor"
    # sentinel.conf expands no variables: the password of sentinel goes into a file in memory that it includes.
    quoted=$(sed 's/[\\"]/\\&/g' /run/secrets/redis/sentinel-password | tr -d '\n')
    {
      printf 'sentinel auth-pass %s "%s"\n' "$store" "$quoted"
      printf 'sentinel sentinel-pass "%s"\n' "$quoted"
    } >/run/redis/sentinel-secrets.conf

    {
      echo "# Generated by sentinel-start.sh at every start, rewritten by Sentinel. Do not edit."
      grep -v -e '^#' -e '^$' -e '^sentinel monitor ' "$config"
      echo "sentinel monitor $store $monitor 1000"
      if [ -n "$kept" ]; then printf '%s\n' "$kept"; fi
    } >"$state.new"
    mv "$state.new" "$state"

    # A new pod has a new address, and the other sentinels keep trying the old one for 15 s, or as long as DNS gives it to them. If
    # they held an election then, this sentinel would not hear of it, and would start a second failover. So it starts with a quorum
    # that cannot be met: it votes, but starts no failover.
    ask_self() {
      timeout 3 redis-cli -e -h localhost -p 26379 --user operator --tls --insecure --cert /run/secrets/tls/tls.crt --key /run/secrets/tls/tls.key "$@" </dev/null 2>/dev/null
    }

    # standing: prints how this sentinel stands with its peers. A peer names its connection after the start of its id.
    #   reached   every peer has a connection to it
    #   safe      every peer that runs has one, or too few run to hold an election without it
    #   unheard   the peers could hold an election without it
    standing() {
      clients=$(ask_self client list) && peers=$(ask_self sentinel sentinels "$store") || return 1
      printf '%s\n' "$clients" "$peers" | awk -v declared=3 '
        match($0, / name=sentinel-[0-9a-f]+-cmd /) { connected[substr($0, RSTART + 15, 8)] = 1 }
        previous == "runid" { id = substr($0, 1, 8) }
        previous == "last-ok-ping-reply" {
          known++
          if (id in connected) reached++
          if ($0 <= 2500) running++
          if ($0 <= 2500 && !(id in connected)) unheard++
        }
        { previous = $0 }
        END {
          if (reached == known && known >= declared - 1) print "reached"
          else print (unheard && running > (known + 1) / 2 ? "unheard" : "safe")
        }'
    }

    # lead_once_reached: sets the real quorum whenever that is safe, so that a lost peer delays no failover. After two minutes the
    # address is no longer new, and the quorum stays.
    lead_once_reached() {
      # The sentinel reads its users only at its start, so keep the password of that moment.
      REDISCLI_AUTH=$(cat /run/secrets/redis/operator-password)
      export REDISCLI_AUTH
      quorum=1000
      deadline=$(($(date +%s) + 120))
      while sleep 1; do
        now=$(standing) || continue
        if [ "$(date +%s)" -ge "$deadline" ]; then now=reached; fi
        wanted=2
        if [ "$now" = unheard ]; then wanted=1000; fi
        if [ "$wanted" != "$quorum" ]; then
          ask_self sentinel set "$store" quorum "$wanted" >/dev/null || continue
          quorum=$wanted
        fi
        [ "$now" != reached ] || return 0
      done
    }
    lead_once_reached &
    sh /scripts/probe.sh renew $$ 2 6 &
    exec redis-server "$state" --sentinel "$@"
---
# Declared replica, and a sentinel, zone zone-b.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis-pages-1
  namespace: cache
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-pages
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: cache
    hagen.dev/node: redis-pages-1
    hagen.dev/region: home
    hagen.dev/shard: '0'
    topology.kubernetes.io/zone: zone-b
  annotations:
    # To protect the data, stop GitOps tools from deleting this when it leaves the repository or its application is deleted.
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    # Shows roll.sh whether the API server has accepted this version of the StatefulSet.
    hagen.dev/rendered-digest: dffbc756d0
spec:
  replicas: 1
  serviceName: redis-pages-nodes
  # All StatefulSets are applied at once; roll.sh restarts their pods one after another, replicas first.
  updateStrategy:
    type: OnDelete
  # Keep the volume, because it holds the node's identity and data.
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/component: cache
      app.kubernetes.io/instance: redis-pages
      app.kubernetes.io/name: redis
      app.kubernetes.io/part-of: cache
      hagen.dev/node: redis-pages-1
  template:
    metadata:
      labels:
        app.kubernetes.io/component: cache
        app.kubernetes.io/instance: redis-pages
        app.kubernetes.io/managed-by: hagen
        app.kubernetes.io/name: redis
        app.kubernetes.io/part-of: cache
        hagen.dev/node: redis-pages-1
        hagen.dev/region: home
        hagen.dev/shard: '0'
        topology.kubernetes.io/zone: zone-b
      annotations:
        # A configuration change creates a new revision, so that roll.sh finds the outdated pods.
        hagen.dev/configuration: '8d6722690e'
    spec:
      automountServiceAccountToken: false
      # Variables such as REDIS_PORT for every Service would reach redis_exporter.
      enableServiceLinks: false
      # Time for the handover to a replica and the last write to disk.
      terminationGracePeriodSeconds: 160
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      # A zonal volume cannot move, so the shard fails over instead. A node that is only cut off keeps its pod (R-K8-27).
      tolerations:
        - key: node.kubernetes.io/not-ready
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 300
        - key: node.kubernetes.io/unreachable
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 300
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - key: topology.kubernetes.io/zone
                    operator: In
                    values:
                      - zone-b
        podAntiAffinity:
          # Never put two copies of a shard on one host. Separate the other nodes too, if there is capacity.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/component: cache
                  app.kubernetes.io/instance: redis-pages
                  app.kubernetes.io/name: redis
                  app.kubernetes.io/part-of: cache
                  hagen.dev/shard: '0'
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: cache
                    app.kubernetes.io/instance: redis-pages
                    app.kubernetes.io/name: redis
                    app.kubernetes.io/part-of: cache
      # Do not wait for a name server in a lost zone. start.sh and the replicas retry.
      dnsConfig:
        options:
          - name: timeout
            value: '1'
          - name: attempts
            value: '1'
      # Create the sentinel's /etc/hosts before it is mounted. start.sh keeps it up to date.
      initContainers:
        - name: hosts
          image: registry.example.com/redis:7.2.5@sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb6
          imagePullPolicy: IfNotPresent
          command: [sh, /scripts/probe.sh, hosts]
          resources:
            requests:
              cpu: 10m
              memory: 32Mi
            limits:
              memory: 32Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: scripts
              mountPath: /scripts
              readOnly: true
            - name: run
              mountPath: /run/redis
      containers:
        - name: redis
          image: registry.example.com/redis:7.2.5@sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb6
          imagePullPolicy: IfNotPresent
          # Takes its role from the sentinels, and announces the pod name, because a restart changes the address (R-RD-17).
          command: [sh, /etc/redis/start.sh]
          ports:
            - name: redis
              containerPort: 6379
              protocol: TCP
          resources:
            requests:
              cpu: '500m'
              memory: '3414Mi'
            limits:
              # maxmemory 2Gi / 0.6: headroom for copy-on-write during a fork (R-RD-15)
              memory: '3414Mi'
          # Loading the data counts as started: only a process that does not answer at all is restarted.
          startupProbe:
            exec:
              command: [sh, /scripts/probe.sh, live]
            periodSeconds: 5
            timeoutSeconds: 4
            failureThreshold: 60
          livenessProbe:
            exec:
              command: [sh, /scripts/probe.sh, live]
            periodSeconds: 10
            timeoutSeconds: 4
            failureThreshold: 6
          readinessProbe:
            exec:
              command: [sh, /scripts/probe.sh, ready]
            periodSeconds: 5
            timeoutSeconds: 4
            failureThreshold: 3
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - /scripts/handover.sh
                  - --stop
                  - redis-pages-1
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: data
              mountPath: /data
            - name: configuration
              mountPath: /etc/redis
              readOnly: true
            - name: scripts
              mountPath: /scripts
              readOnly: true
            - name: run
              mountPath: /run/redis
            - name: tmp
              mountPath: /tmp
            - name: secrets
              mountPath: /run/secrets/redis
              readOnly: true
            - name: certificates
              mountPath: /run/secrets/tls
              readOnly: true
        - name: sentinel
          image: registry.example.com/redis:7.2.5@sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb6
          imagePullPolicy: IfNotPresent
          # Starts from the state saved on the node's volume, which names the primary.
          command: [sh, /etc/redis/sentinel-start.sh]
          ports:
            - name: sentinel
              containerPort: 26379
              protocol: TCP
          resources:
            requests:
              cpu: 20m
              memory: 64Mi
            limits:
              memory: 64Mi
          startupProbe:
            exec:
              command: [sh, /scripts/probe.sh, sentinel]
            periodSeconds: 5
            timeoutSeconds: 4
            failureThreshold: 24
          livenessProbe:
            exec:
              command: [sh, /scripts/probe.sh, sentinel]
            periodSeconds: 10
            timeoutSeconds: 4
            failureThreshold: 6
          readinessProbe:
            exec:
              command: [sh, /scripts/probe.sh, sentinel]
            periodSeconds: 5
            timeoutSeconds: 4
            failureThreshold: 3
          lifecycle:
            preStop:
              exec:
                # Keep voting until the node in this pod has handed over.
                command: [sh, /scripts/probe.sh, outlive]
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            # The sentinel must never query DNS. A lookup blocks it, and after two blocked seconds it makes no decisions for half
            # a minute (TILT).
            - name: run
              mountPath: /etc/hosts
              subPath: hosts
              readOnly: true
            - name: data
              mountPath: /data
            - name: configuration
              mountPath: /etc/redis
              readOnly: true
            - name: scripts
              mountPath: /scripts
              readOnly: true
            - name: run
              mountPath: /run/redis
            - name: tmp
              mountPath: /tmp
            - name: secrets
              mountPath: /run/secrets/redis
              readOnly: true
            - name: certificates
              mountPath: /run/secrets/tls
              readOnly: true
      # `run` is in memory, because it holds the passwords that nodes and sentinels log in with.
      volumes:
        - name: configuration
          configMap:
            name: redis-pages-1
        - name: scripts
          configMap:
            name: redis-pages-scripts
        - name: run
          emptyDir:
            medium: Memory
            sizeLimit: '1Mi'
        - name: tmp
          emptyDir:
            sizeLimit: '16Mi'
        - name: secrets
          projected:
            defaultMode: 288
            sources:
              - secret:
                  name: redis-pages
                  items:
                    - key: users.acl
                      path: users.acl
                    - key: replica-password
                      path: replica-password
                    - key: operator-password
                      path: operator-password
                    - key: sentinel.acl
                      path: sentinel.acl
                    - key: sentinel-password
                      path: sentinel-password
        - name: certificates
          secret:
            secretName: redis-pages-tls
            defaultMode: 288
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/component: cache
          app.kubernetes.io/instance: redis-pages
          app.kubernetes.io/name: redis
          app.kubernetes.io/part-of: cache
          hagen.dev/node: redis-pages-1
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: '10240Mi'
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: redis-pages-2
  namespace: cache
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-pages
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: cache
    hagen.dev/node: redis-pages-2
    hagen.dev/region: home
    hagen.dev/shard: '0'
    topology.kubernetes.io/zone: zone-c
  annotations:
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
    kustomize.toolkit.fluxcd.io/substitute: disabled
    hagen.dev/rendered-digest: d45aab5315
data:
  redis.conf: |
    # redis-pages-2, declared replica of pages, zone zone-c. Written by hagen: change the blueprint, not this file.
    # Redis allows no comment after a value (R-RD-02). This file does not name the primary; Sentinel decides that at run time.
    # start.sh includes this file from a separate one, where Redis stores the role. So copying this file again does not undo a
    # failover.

    # --- network
    # A pod's address changes at every restart. The NetworkPolicy controls who may connect.
    bind * -::*
    # TLS only, for clients, sentinels and replication.
    port 0
    tls-port 6379
    tls-cert-file /run/secrets/tls/tls.crt
    tls-key-file /run/secrets/tls/tls.key
    tls-ca-cert-file /run/secrets/tls/ca.crt
    tls-replication yes
    tls-auth-clients optional
    protected-mode yes
    tcp-backlog 511
    # Detect a client on a dead host after a minute. Keep idle clients connected.
    tcp-keepalive 60
    timeout 0
    maxclients 10000
    daemonize no

    # --- replication
    # The user that logs in to the primary. Its password is in the file included at the end.
    masteruser replica
    replica-announce-ip redis-pages-2-0.redis-pages-nodes.cache.svc.cluster.local
    replica-announce-port 6379
    replica-read-only yes
    repl-diskless-sync yes
    repl-diskless-sync-delay 1
    # Old data is kept until the new copy is complete on disk.
    repl-diskless-load disabled
    # In bytes: how much a replica can miss without a full resync, and when a lagging replica is disconnected.
    repl-backlog-size 134217728
    repl-backlog-ttl 3600
    client-output-buffer-limit replica 536870912 268435456 60
    client-output-buffer-limit pubsub 33554432 8388608 60
    client-output-buffer-limit normal 0 0 0

    # --- disk
    dir /data
    dbfilename dump.rdb
    appendonly yes
    appendfsync everysec
    # `yes` could lose up to 30 seconds while the file is rewritten (F-RD-13).
    no-appendfsync-on-rewrite no
    auto-aof-rewrite-percentage 100
    auto-aof-rewrite-min-size 64mb
    aof-use-rdb-preamble yes
    aof-load-truncated yes
    save 3600 1
    save 300 100
    save 60 10000
    # A cache keeps accepting writes when its disk fails.
    stop-writes-on-bgsave-error no
    rdbcompression yes
    rdbchecksum yes

    # --- memory
    # Bytes of data. The container limit is higher, for copy-on-write during a fork (R-RD-15).
    maxmemory 2147483648
    # `use: cache` (R-RD-08).
    maxmemory-policy allkeys-lru
    lazyfree-lazy-eviction yes
    lazyfree-lazy-expire yes
    lazyfree-lazy-server-del yes
    replica-lazy-flush yes

    # --- diagnostics
    loglevel notice
    logfile ""
    slowlog-log-slower-than 10000
    slowlog-max-len 512
    latency-monitor-threshold 100

    # --- authentication
    # Both files are secret. hagen never writes them; you provide them (README.md).
    aclfile /run/secrets/redis/users.acl
    acllog-max-len 128
    include /run/redis/secrets.conf
  start.sh: |
    #!/bin/sh
    # Starts Redis node redis-pages-2 of pages in its pod, in its CURRENT role. The role comes from the sentinels, not from
    # redis.conf, so a restart or a new pod address does not undo a failover.
    #
    # The role is stored in /data/redis-state.conf, which includes redis.conf. Redis rewrites it when Sentinel changes the role. This script
    # regenerates it, so nothing else in it survives a start. To avoid a second primary, the pod waits until a majority of the
    # sentinels responds, or all of them if this Redis is new; they start without any node. An empty node never starts as the
    # primary of replicas that hold data, because it would wipe them (R-RD-23).
    set -eu
    umask 077
    LC_ALL=C
    export LC_ALL
    state=/data/redis-state.conf
    self='redis-pages-2-0.redis-pages-nodes.cache.svc.cluster.local 6379'
    # While this file exists, probe.sh reports the node as live, because a restart would not end the wait.
    waiting=/run/redis/waiting
    # redis.conf cannot expand variables, so write the replication password to an in-memory file that it includes.
    {
      printf 'masterauth "'
      sed 's/[\\"]/\\&/g' /run/secrets/redis/replica-password | tr -d '\n'
      printf '"\n'
    } >/run/redis/secrets.conf

    # The sentinel in this pod never queries DNS. This file is its /etc/hosts, and this loop resolves the names for it. A name that
    # does not resolve keeps its last address.
    hosts=/run/redis/hosts
    lookups() {
      while :; do
        {
          printf '127.0.0.1 localhost\n::1 localhost\n'
          for name in redis-pages-0-0.redis-pages-nodes.cache.svc.cluster.local redis-pages-1-0.redis-pages-nodes.cache.svc.cluster.local redis-pages-2-0.redis-pages-nodes.cache.svc.cluster.local; do
            found=$(getent hosts "$name" | awk 'NR == 1 { print $1 }')
            [ -n "$found" ] || found=$(awk -v name="$name" '$2 == name { print $1 }' "$hosts")
            if [ -n "$found" ]; then echo "$found $name"; fi
          done
        } >"$hosts.new"
        # Write in place: the mount would not show a replaced file.
        [ "$(cat "$hosts.new")" = "$(cat "$hosts")" ] || cat "$hosts.new" >"$hosts"
        sleep 2
      done
    }
    lookups &

    REDISCLI_AUTH=$(cat /run/secrets/redis/replica-password)
    export REDISCLI_AUTH

    # Prints each sentinel's view: epoch host port known-replicas. A new sentinel that reached no other at its start names the declared
    # primary, and knows no replica. So a sentinel that knows replicas counts half an epoch more.
    asked() {
      while read -r host port; do
        timeout 3 redis-cli -h "$host" -p "$port" --user replica --tls --cacert /run/secrets/tls/ca.crt --cert /run/secrets/tls/tls.crt --key /run/secrets/tls/tls.key sentinel master pages </dev/null 2>/dev/null | tr -d '\r' | awk '
          NR % 2 { key = $0; next } { value[key] = $0 }
          END { if (value["ip"] != "") print value["config-epoch"] (value["num-slaves"] > 0 ? ".5" : ""), value["ip"], value["port"], value["num-slaves"] + 0 }'
      done <<SENTINELS
    redis-pages-0-0.redis-pages-nodes.cache.svc.cluster.local 26379
    redis-pages-1-0.redis-pages-nodes.cache.svc.cluster.local 26379
    redis-pages-2-0.redis-pages-nodes.cache.svc.cluster.local 26379
    SENTINELS
    }

    # consult_sentinels: sets `primary`, `replicas` and `epoch`. Fails while the primary is unknown, and puts the reason in `why`.
    consult_sentinels() {
      said=$(asked)
      answered=$(printf '%s\n' "$said" | awk 'NF { count++ } END { print count + 0 }')
      # Trust the sentinel with the latest failover. Assume that replicas exist if any sentinel knows one.
      latest=$(printf '%s\n' "$said" | sort -n | tail -n 1)
      epoch=${latest%% *}
      primary=$(echo "$latest" | cut -d ' ' -f 2,3)
      replicas=$(printf '%s\n' "$said" | awk '$4 > most { most = $4 } END { print most + 0 }')
      why="$answered of 3 sentinels answer"
      if [ "$answered" -lt 2 ]; then
        why="$why, 2 are needed to know the primary"
        return 1
      fi
      # Sentinels that have seen neither a replica nor a failover only repeat the blueprint. They may be new, or have lost their
      # disks, while a sentinel that does not answer knows another primary.
      if [ "$epoch" = 0 ] && [ "$answered" -lt 3 ]; then
        why="$why, but none of them has seen this Redis run, so all are needed to know the primary"
        return 1
      fi
    }

    # known: queries the sentinels. Fails while this node's role is unknown, and puts the reason in `why`.
    known() {
      consult_sentinels || return 1
      if [ "$primary" != "$self" ] || [ "$replicas" -eq 0 ]; then return 0; fi
      if [ ! -s "$state" ]; then
        why="this node is the primary and has no data, but there are replicas: one of them must take over first"
        return 1
      fi
    }
    told=
    until known; do
      : >"$waiting"
      [ "$why" = "$told" ] || echo "start.sh: waits: $why" >&2
      told=$why
      sleep 1
    done

    # remove_temporary_files DATA: Redis never removes the files of a snapshot, a rewrite or a sync during which it was killed. Each
    # can be as large as the data.
    remove_temporary_files() {
      for leftover in "$1"/temp-*.rdb "$1"/temp-rewriteaof-*.aof "$1"/appendonlydir/temp-*; do
        [ -f "$leftover" ] || continue
        rm -f "$leftover" && echo "${0##*/}: removed the unfinished file $leftover"
      done
    }

    # keep_copy DATA FILE: copies an append-only file before its repair.
    keep_copy() {
      copy=$1/damaged-$(date -u +%Y%m%dT%H%M%SZ)-${2##*/}
      if ! cp "$2" "$copy" || ! sync "$copy"; then
        rm -f "$copy"
        echo "${0##*/}: cannot keep a copy of $2, so it is not repaired; check the free space" >&2
        return 1
      fi
      echo "${0##*/}: kept the damaged file as $copy"
    }

    # written_length FILE: prints the length of a file without the zeros at its end. It reads blocks of 64 KiB from the end.
    written_length() {
      block=$((($(wc -c <"$1") - 1) / 65536))
      while :; do
        # A block that cannot be read must not count as zeros.
        written=$(dd if="$1" bs=65536 skip="$block" count=1 2>/dev/null | od -A n -v -t u1 | awk '
          { for (i = 1; i <= NF; i++) if ($i != 0) last = count + i; count += NF }
          END { print last + 0; exit !count }') || return 1
        if [ "$written" -gt 0 ] || [ "$block" = 0 ]; then break; fi
        block=$((block - 1))
      done
      echo $((block * 65536 + written))
    }

    # cut_zeros DATA FILE: after a power loss, the file can end in zeros where the last writes never reached the disk. A command ends
    # in a line feed, so these zeros belong to no complete one. Redis itself drops an incomplete last command, and still refuses
    # any other damage.
    cut_zeros() {
      [ "$(tail -c 1 "$2" | od -A n -t u1 | tr -d ' ')" = 0 ] || return 0
      length=$(written_length "$2") && keep_copy "$1" "$2" || return 1
      echo "${0##*/}: cutting $(($(wc -c <"$2") - length)) zeros off the end of $2"
      truncate -s "$length" "$2"
    }

    # cut_at_damage DATA FILE: drops the first damaged command, and all that follow. Only a person asks for this (primary-lost.md).
    cut_at_damage() {
      checker=$(command -v valkey-check-aof) || checker=redis-check-aof
      keep_copy "$1" "$2" && echo y | "$checker" --fix "$2"
    }

    # prepare_data DATA: call it only while no server uses the directory. If a step fails, Redis says what is wrong with its files.
    prepare_data() {
      remove_temporary_files "$1" || true
      # The request is for this start only: later damage needs a new decision.
      repair=cut_zeros
      if [ -e "$1/cut-at-damage" ] && rm -f "$1/cut-at-damage"; then repair=cut_at_damage; fi

      # Redis appends only to the last incremental file in its manifest.
      manifest=$1/appendonlydir/appendonly.aof.manifest
      [ -r "$manifest" ] || return 0
      newest=$(awk '$1 == "file" && / type i/ { name = $2 } END { print name }' "$manifest")
      [ -f "$1/appendonlydir/$newest" ] || return 0
      "$repair" "$1" "$1/appendonlydir/$newest" || true
    }
    prepare_data "${state%/*}"
    rm -f "$waiting"

    {
      echo "# Generated by start.sh at every start, rewritten by Redis when Sentinel changes the role. Do not edit."
      printf 'include %s\n' /etc/redis/redis.conf
      if [ "$primary" != "$self" ]; then echo "replicaof $primary"; fi
    } >"$state.new"
    mv "$state.new" "$state"
    echo "start.sh: the primary is $primary"
    # The server does not need this password.
    unset REDISCLI_AUTH
    sh /scripts/probe.sh renew &
    # Redis 8's image bundles JSON, search, time series and Bloom filters. Its entrypoint would load them, but this script replaces it.
    for module in /usr/local/lib/redis/modules/*.so; do
      if [ -s "$module" ] && [ -x "$module" ]; then set -- "$@" --loadmodule "$module"; fi
    done
    exec redis-server "$state" "$@"
  sentinel.conf: |
    # Sentinel redis-pages-2 of Redis pages, zone zone-c. Written by hagen: change the blueprint, not this file.
    # Sentinel writes its state into its configuration. sentinel-start.sh gives it a copy, so this file stays unchanged.

    # --- network
    bind "* -::*"
    port 0
    tls-port 26379
    tls-cert-file /run/secrets/tls/tls.crt
    tls-key-file /run/secrets/tls/tls.key
    tls-ca-cert-file /run/secrets/tls/ca.crt
    # Also use TLS to connect to nodes and other sentinels.
    tls-replication yes
    tls-auth-clients optional
    protected-mode yes
    tcp-keepalive 60
    daemonize no
    dir /data
    loglevel notice
    logfile ""

    # --- identity
    # The id survives a lost disk. A new id would count as one more sentinel, and a majority would need one more vote.
    sentinel myid 8bfdc6b5648b9a048d6bfe970e0545c9c8b15fd1
    # Use host names, because addresses can change.
    sentinel resolve-hostnames yes
    sentinel announce-hostnames yes
    sentinel announce-ip redis-pages-2-0.redis-pages-nodes.cache.svc.cluster.local
    sentinel announce-port 26379
    # Do not let clients configure scripts over the network.
    sentinel deny-scripts-reconfig yes

    # --- monitoring
    # The declared primary. After a failover, sentinel-start.sh substitutes the current one. 2 of 3 sentinels must
    # agree that it is down, and a majority must elect the sentinel that promotes a replica (F-RD-18, R-RD-25).
    sentinel monitor pages redis-pages-0-0.redis-pages-nodes.cache.svc.cluster.local 6379 2
    # The primary counts as down after this many milliseconds without a response (`nodeTimeout`).
    sentinel down-after-milliseconds pages 5000
    # Sentinel aborts a failover after this time, and retries after twice this time (F-RD-20).
    sentinel failover-timeout pages 10000
    # This many replicas sync from the new primary at once. The others keep serving their data.
    sentinel parallel-syncs pages 1

    # --- authentication
    sentinel auth-user pages sentinel
    sentinel sentinel-user sentinel
    # Both files are secret. hagen never writes them; you provide them (README.md).
    aclfile /run/secrets/redis/sentinel.acl
    include /run/redis/sentinel-secrets.conf
  sentinel-start.sh: |
    #!/bin/sh
    # Starts sentinel redis-pages-2 of Redis pages with its saved state. Sentinel writes to the copy in /data/sentinel-state.conf, never to
    # sentinel.conf. Every start regenerates that copy from sentinel.conf and the saved state: the primary,
    # its replicas, the other sentinels and the epochs. So a change to sentinel.conf applies at the next start
    # and does not undo a failover.
    #
    #   sentinel-start.sh [--NAME VALUE]…   the options go to redis-server; its unit or pod calls this
    #   --dry-run                           says which primary the sentinel would monitor, and changes nothing
    #
    # After a lost disk, the script asks the other sentinels for the current primary and its replicas. A sentinel that knows no
    # replica could be elected to lead a failover, and would fail.
    set -eu
    umask 077
    LC_ALL=C
    export LC_ALL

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
    # --dry-run may stand anywhere, so take it out of the arguments.
    dry_run=no
    for argument; do
        shift
        if [ "$argument" = --dry-run ]; then dry_run=yes; else set -- "$@" "$argument"; fi
    done
    # would STEP…: a dry run prints the steps and ends here. A real run goes on.
    would() {
        [ "$dry_run" = yes ] || return 0
        printf 'would %s\n' "$@"
        echo 'dry run: nothing was changed'
        exit 0
    }

    # Only redis-server knows its options, but each has the form --NAME VALUE. Refuse anything else before the state is rewritten.
    open=
    for argument; do
      case $open:$argument in
      :--?*) open=$argument ;;
      ?*:--?*) break ;;
      *) open= ;;
      esac
    done
    [ -z "$open" ] || misused "unknown argument $open: options of redis-server have the form --NAME VALUE"
    case ${1---none} in --?*) ;; *) misused "unknown argument $1" ;; esac

    state=/data/sentinel-state.conf
    config=/etc/redis/sentinel.conf
    store=pages

    monitor=
    kept=
    if [ -s "$state" ]; then
      monitor=$(awk -v store="$store" '$1 == "sentinel" && $2 == "monitor" && $3 == store { print $4, $5 }' "$state")
      kept=$(awk -v store="$store" '
        $1 == "sentinel" && ($2 == "current-epoch" || $3 == store && $2 ~ /^(config-epoch|leader-epoch|known-replica|known-sentinel)$/)' "$state")
    fi

    # ask HOST PORT COMMAND…: runs a command on another sentinel.
    ask() {
      at=$1
      number=$2
      shift 2
      timeout 3 redis-cli -h "$at" -p "$number" --user sentinel --tls --cacert /run/secrets/tls/ca.crt --cert /run/secrets/tls/tls.crt --key /run/secrets/tls/tls.key "$@" </dev/null 2>/dev/null | tr -d '\r'
    }
    # Prints the view of each other sentinel: epoch host port, then that sentinel's address. One that knows replicas counts half an
    # epoch more than a new one, which only repeats the blueprint.
    asked() {
      while read -r host port; do
        ask "$host" "$port" sentinel master "$store" | awk -v from="$host $port" '
          NR % 2 { key = $0; next } { value[key] = $0 }
          END { if (value["ip"] != "") print value["config-epoch"] (value["num-slaves"] > 0 ? ".5" : ""), value["ip"], value["port"], from }'
      done <<SENTINELS
    redis-pages-0-0.redis-pages-nodes.cache.svc.cluster.local 26379
    redis-pages-1-0.redis-pages-nodes.cache.svc.cluster.local 26379
    SENTINELS
    }
    # has_history: succeeds if the saved state has a replica or a failover. Otherwise its primary may be a guess of an earlier start.
    has_history() { printf '%s\n' "$kept" | awk '$2 == "known-replica" || $2 == "config-epoch" && $4 > 0 { seen = 1 } END { exit !seen }'; }
    if ! has_history; then
      REDISCLI_AUTH=$(cat /run/secrets/redis/sentinel-password)
      export REDISCLI_AUTH
      said=$(asked | sort -n | tail -n 1)
      # Another guess is no reason to give up the saved primary.
      if [ -n "$monitor" ] && [ "${said%% *}" = 0 ]; then said=; fi
      [ -n "$monitor" ] || monitor='redis-pages-0-0.redis-pages-nodes.cache.svc.cluster.local 6379'
      if [ -n "$said" ]; then
        read -r _ host port from number <<SAID
    $said
    SAID
        monitor="$host $port"
        kept=$(printf '%s\n' "$kept" && ask "$from" "$number" sentinel replicas "$store" | awk -v store="$store" '
          NR % 2 { key = $0; next } key == "ip" { ip = $0 } key == "port" { print "sentinel known-replica", store, ip, $0 }')
      fi
      unset REDISCLI_AUTH
    fi
    would "write $state, and start a sentinel that monitors $monitor"
    # sentinel.conf expands no variables: the password of sentinel goes into a file in memory that it includes.
    quoted=$(sed 's/[\\"]/\\&/g' /run/secrets/redis/sentinel-password | tr -d '\n')
    {
      printf 'sentinel auth-pass %s "%s"\n' "$store" "$quoted"
      printf 'sentinel sentinel-pass "%s"\n' "$quoted"
    } >/run/redis/sentinel-secrets.conf

    {
      echo "# Generated by sentinel-start.sh at every start, rewritten by Sentinel. Do not edit."
      grep -v -e '^#' -e '^$' -e '^sentinel monitor ' "$config"
      echo "sentinel monitor $store $monitor 1000"
      if [ -n "$kept" ]; then printf '%s\n' "$kept"; fi
    } >"$state.new"
    mv "$state.new" "$state"

    # A new pod has a new address, and the other sentinels keep trying the old one for 15 s, or as long as DNS gives it to them. If
    # they held an election then, this sentinel would not hear of it, and would start a second failover. So it starts with a quorum
    # that cannot be met: it votes, but starts no failover.
    ask_self() {
      timeout 3 redis-cli -e -h localhost -p 26379 --user operator --tls --insecure --cert /run/secrets/tls/tls.crt --key /run/secrets/tls/tls.key "$@" </dev/null 2>/dev/null
    }

    # standing: prints how this sentinel stands with its peers. A peer names its connection after the start of its id.
    #   reached   every peer has a connection to it
    #   safe      every peer that runs has one, or too few run to hold an election without it
    #   unheard   the peers could hold an election without it
    standing() {
      clients=$(ask_self client list) && peers=$(ask_self sentinel sentinels "$store") || return 1
      printf '%s\n' "$clients" "$peers" | awk -v declared=3 '
        match($0, / name=sentinel-[0-9a-f]+-cmd /) { connected[substr($0, RSTART + 15, 8)] = 1 }
        previous == "runid" { id = substr($0, 1, 8) }
        previous == "last-ok-ping-reply" {
          known++
          if (id in connected) reached++
          if ($0 <= 2500) running++
          if ($0 <= 2500 && !(id in connected)) unheard++
        }
        { previous = $0 }
        END {
          if (reached == known && known >= declared - 1) print "reached"
          else print (unheard && running > (known + 1) / 2 ? "unheard" : "safe")
        }'
    }

    # lead_once_reached: sets the real quorum whenever that is safe, so that a lost peer delays no failover. After two minutes the
    # address is no longer new, and the quorum stays.
    lead_once_reached() {
      # The sentinel reads its users only at its start, so keep the password of that moment.
      REDISCLI_AUTH=$(cat /run/secrets/redis/operator-password)
      export REDISCLI_AUTH
      quorum=1000
      deadline=$(($(date +%s) + 120))
      while sleep 1; do
        now=$(standing) || continue
        if [ "$(date +%s)" -ge "$deadline" ]; then now=reached; fi
        wanted=2
        if [ "$now" = unheard ]; then wanted=1000; fi
        if [ "$wanted" != "$quorum" ]; then
          ask_self sentinel set "$store" quorum "$wanted" >/dev/null || continue
          quorum=$wanted
        fi
        [ "$now" != reached ] || return 0
      done
    }
    lead_once_reached &
    sh /scripts/probe.sh renew $$ 4 6 &
    exec redis-server "$state" --sentinel "$@"
---
# Declared replica, and a sentinel, zone zone-c.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis-pages-2
  namespace: cache
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-pages
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: cache
    hagen.dev/node: redis-pages-2
    hagen.dev/region: home
    hagen.dev/shard: '0'
    topology.kubernetes.io/zone: zone-c
  annotations:
    # To protect the data, stop GitOps tools from deleting this when it leaves the repository or its application is deleted.
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    # Shows roll.sh whether the API server has accepted this version of the StatefulSet.
    hagen.dev/rendered-digest: d45aab5315
spec:
  replicas: 1
  serviceName: redis-pages-nodes
  # All StatefulSets are applied at once; roll.sh restarts their pods one after another, replicas first.
  updateStrategy:
    type: OnDelete
  # Keep the volume, because it holds the node's identity and data.
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/component: cache
      app.kubernetes.io/instance: redis-pages
      app.kubernetes.io/name: redis
      app.kubernetes.io/part-of: cache
      hagen.dev/node: redis-pages-2
  template:
    metadata:
      labels:
        app.kubernetes.io/component: cache
        app.kubernetes.io/instance: redis-pages
        app.kubernetes.io/managed-by: hagen
        app.kubernetes.io/name: redis
        app.kubernetes.io/part-of: cache
        hagen.dev/node: redis-pages-2
        hagen.dev/region: home
        hagen.dev/shard: '0'
        topology.kubernetes.io/zone: zone-c
      annotations:
        # A configuration change creates a new revision, so that roll.sh finds the outdated pods.
        hagen.dev/configuration: a8e7a034e8
    spec:
      automountServiceAccountToken: false
      # Variables such as REDIS_PORT for every Service would reach redis_exporter.
      enableServiceLinks: false
      # Time for the handover to a replica and the last write to disk.
      terminationGracePeriodSeconds: 160
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      # A zonal volume cannot move, so the shard fails over instead. A node that is only cut off keeps its pod (R-K8-27).
      tolerations:
        - key: node.kubernetes.io/not-ready
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 300
        - key: node.kubernetes.io/unreachable
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 300
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - key: topology.kubernetes.io/zone
                    operator: In
                    values:
                      - zone-c
        podAntiAffinity:
          # Never put two copies of a shard on one host. Separate the other nodes too, if there is capacity.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/component: cache
                  app.kubernetes.io/instance: redis-pages
                  app.kubernetes.io/name: redis
                  app.kubernetes.io/part-of: cache
                  hagen.dev/shard: '0'
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: cache
                    app.kubernetes.io/instance: redis-pages
                    app.kubernetes.io/name: redis
                    app.kubernetes.io/part-of: cache
      # Do not wait for a name server in a lost zone. start.sh and the replicas retry.
      dnsConfig:
        options:
          - name: timeout
            value: '1'
          - name: attempts
            value: '1'
      # Create the sentinel's /etc/hosts before it is mounted. start.sh keeps it up to date.
      initContainers:
        - name: hosts
          image: registry.example.com/redis:7.2.5@sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb6
          imagePullPolicy: IfNotPresent
          command: [sh, /scripts/probe.sh, hosts]
          resources:
            requests:
              cpu: 10m
              memory: 32Mi
            limits:
              memory: 32Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: scripts
              mountPath: /scripts
              readOnly: true
            - name: run
              mountPath: /run/redis
      containers:
        - name: redis
          image: registry.example.com/redis:7.2.5@sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb6
          imagePullPolicy: IfNotPresent
          # Takes its role from the sentinels, and announces the pod name, because a restart changes the address (R-RD-17).
          command: [sh, /etc/redis/start.sh]
          ports:
            - name: redis
              containerPort: 6379
              protocol: TCP
          resources:
            requests:
              cpu: '500m'
              memory: '3414Mi'
            limits:
              # maxmemory 2Gi / 0.6: headroom for copy-on-write during a fork (R-RD-15)
              memory: '3414Mi'
          # Loading the data counts as started: only a process that does not answer at all is restarted.
          startupProbe:
            exec:
              command: [sh, /scripts/probe.sh, live]
            periodSeconds: 5
            timeoutSeconds: 4
            failureThreshold: 60
          livenessProbe:
            exec:
              command: [sh, /scripts/probe.sh, live]
            periodSeconds: 10
            timeoutSeconds: 4
            failureThreshold: 6
          readinessProbe:
            exec:
              command: [sh, /scripts/probe.sh, ready]
            periodSeconds: 5
            timeoutSeconds: 4
            failureThreshold: 3
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - /scripts/handover.sh
                  - --stop
                  - redis-pages-2
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: data
              mountPath: /data
            - name: configuration
              mountPath: /etc/redis
              readOnly: true
            - name: scripts
              mountPath: /scripts
              readOnly: true
            - name: run
              mountPath: /run/redis
            - name: tmp
              mountPath: /tmp
            - name: secrets
              mountPath: /run/secrets/redis
              readOnly: true
            - name: certificates
              mountPath: /run/secrets/tls
              readOnly: true
        - name: sentinel
          image: registry.example.com/redis:7.2.5@sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb6
          imagePullPolicy: IfNotPresent
          # Starts from the state saved on the node's volume, which names the primary.
          command: [sh, /etc/redis/sentinel-start.sh]
          ports:
            - name: sentinel
              containerPort: 26379
              protocol: TCP
          resources:
            requests:
              cpu: 20m
              memory: 64Mi
            limits:
              memory: 64Mi
          startupProbe:
            exec:
              command: [sh, /scripts/probe.sh, sentinel]
            periodSeconds: 5
            timeoutSeconds: 4
            failureThreshold: 24
          livenessProbe:
            exec:
              command: [sh, /scripts/probe.sh, sentinel]
            periodSeconds: 10
            timeoutSeconds: 4
            failureThreshold: 6
          readinessProbe:
            exec:
              command: [sh, /scripts/probe.sh, sentinel]
            periodSeconds: 5
            timeoutSeconds: 4
            failureThreshold: 3
          lifecycle:
            preStop:
              exec:
                # Keep voting until the node in this pod has handed over.
                command: [sh, /scripts/probe.sh, outlive]
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            # The sentinel must never query DNS. A lookup blocks it, and after two blocked seconds it makes no decisions for half
            # a minute (TILT).
            - name: run
              mountPath: /etc/hosts
              subPath: hosts
              readOnly: true
            - name: data
              mountPath: /data
            - name: configuration
              mountPath: /etc/redis
              readOnly: true
            - name: scripts
              mountPath: /scripts
              readOnly: true
            - name: run
              mountPath: /run/redis
            - name: tmp
              mountPath: /tmp
            - name: secrets
              mountPath: /run/secrets/redis
              readOnly: true
            - name: certificates
              mountPath: /run/secrets/tls
              readOnly: true
      # `run` is in memory, because it holds the passwords that nodes and sentinels log in with.
      volumes:
        - name: configuration
          configMap:
            name: redis-pages-2
        - name: scripts
          configMap:
            name: redis-pages-scripts
        - name: run
          emptyDir:
            medium: Memory
            sizeLimit: '1Mi'
        - name: tmp
          emptyDir:
            sizeLimit: '16Mi'
        - name: secrets
          projected:
            defaultMode: 288
            sources:
              - secret:
                  name: redis-pages
                  items:
                    - key: users.acl
                      path: users.acl
                    - key: replica-password
                      path: replica-password
                    - key: operator-password
                      path: operator-password
                    - key: sentinel.acl
                      path: sentinel.acl
                    - key: sentinel-password
                      path: sentinel-password
        - name: certificates
          secret:
            secretName: redis-pages-tls
            defaultMode: 288
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/component: cache
          app.kubernetes.io/instance: redis-pages
          app.kubernetes.io/name: redis
          app.kubernetes.io/part-of: cache
          hagen.dev/node: redis-pages-2
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: '10240Mi'
---
# Succeeds when there is one primary, every replica is in sync and every sentinel sees a quorum. Also applies changed settings to
# the running sentinels. It never changes a role, so it is safe to run again. A Job is immutable, so its name is derived from its
# content; applying an unchanged Job does nothing.
apiVersion: batch/v1
kind: Job
metadata:
  name: redis-pages-bootstrap-a54d35c445
  namespace: cache
  labels:
    app.kubernetes.io/component: job
    app.kubernetes.io/instance: redis-pages
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: cache
    hagen.dev/region: home
  annotations:
    kustomize.toolkit.fluxcd.io/force: enabled
spec:
  backoffLimit: 6
  template:
    metadata:
      labels:
        app.kubernetes.io/component: job
        app.kubernetes.io/instance: redis-pages
        app.kubernetes.io/managed-by: hagen
        app.kubernetes.io/name: redis
        app.kubernetes.io/part-of: cache
        hagen.dev/region: home
    spec:
      restartPolicy: OnFailure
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
      containers:
        - name: bootstrap
          image: registry.example.com/redis:7.2.5@sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb6
          imagePullPolicy: IfNotPresent
          command:
            - sh
            - /scripts/bootstrap.sh
          env:
            - name: HOME
              value: /tmp
          resources:
            requests:
              cpu: '50m'
              memory: '256Mi'
            limits:
              memory: '256Mi'
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: scripts
              mountPath: /scripts
              readOnly: true
            - name: tmp
              mountPath: /tmp
            - name: secrets
              mountPath: /run/secrets/redis
              readOnly: true
            - name: certificates
              mountPath: /run/secrets/tls
              readOnly: true
      volumes:
        - name: scripts
          configMap:
            name: redis-pages-scripts
        - name: tmp
          emptyDir:
            sizeLimit: '16Mi'
        - name: secrets
          projected:
            defaultMode: 288
            sources:
              - secret:
                  name: redis-pages
                  items:
                    - key: operator-password
                      path: operator-password
        - name: certificates
          secret:
            secretName: redis-pages-tls
            defaultMode: 288
---
# Restores the declared primary after a zone returns (R-RD-06). It never runs automatically. Start it with:
# kubectl --namespace cache create job --from=cronjob/redis-pages-failback redis-pages-failback-1
apiVersion: batch/v1
kind: CronJob
metadata:
  name: redis-pages-failback
  namespace: cache
  labels:
    app.kubernetes.io/component: job
    app.kubernetes.io/instance: redis-pages
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: cache
    hagen.dev/region: home
spec:
  suspend: true
  schedule: 0 0 1 1 *
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        metadata:
          labels:
            app.kubernetes.io/component: job
            app.kubernetes.io/instance: redis-pages
            app.kubernetes.io/managed-by: hagen
            app.kubernetes.io/name: redis
            app.kubernetes.io/part-of: cache
            hagen.dev/region: home
        spec:
          restartPolicy: Never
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
          containers:
            - name: failback
              image: registry.example.com/redis:7.2.5@sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb6
              imagePullPolicy: IfNotPresent
              command:
                - sh
                - /scripts/failback.sh
              env:
                - name: HOME
                  value: /tmp
              resources:
                requests:
                  cpu: '50m'
                  memory: '256Mi'
                limits:
                  memory: '256Mi'
              securityContext:
                allowPrivilegeEscalation: false
                capabilities:
                  drop:
                    - ALL
                readOnlyRootFilesystem: true
              volumeMounts:
                - name: scripts
                  mountPath: /scripts
                  readOnly: true
                - name: tmp
                  mountPath: /tmp
                - name: secrets
                  mountPath: /run/secrets/redis
                  readOnly: true
                - name: certificates
                  mountPath: /run/secrets/tls
                  readOnly: true
          volumes:
            - name: scripts
              configMap:
                name: redis-pages-scripts
            - name: tmp
              emptyDir:
                sizeLimit: '16Mi'
            - name: secrets
              projected:
                defaultMode: 288
                sources:
                  - secret:
                      name: redis-pages
                      items:
                        - key: operator-password
                          path: operator-password
            - name: certificates
              secret:
                secretName: redis-pages-tls
                defaultMode: 288
