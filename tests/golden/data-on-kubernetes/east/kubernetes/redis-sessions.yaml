# Redis Cluster sessions: one zone-bound StatefulSet for each node, one disruption budget for each shard, and the jobs that form, restore
# and back up exactly the declared layout (roles.md). Its passwords come from the Secrets named here, which you provide.
#
# The nodes find each other here, ready or not: a node that starts must be reachable by those that wait for it.
apiVersion: v1
kind: Service
metadata:
  name: redis-sessions-nodes
  namespace: store
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
  ports:
    - name: redis
      port: 6379
      targetPort: redis
    - name: bus
      port: 16379
      targetPort: bus
---
# Entry point for clients: any node gives a cluster-aware client the names of all nodes (R-RD-13).
apiVersion: v1
kind: Service
metadata:
  name: redis-sessions
  namespace: store
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  selector:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
  ports:
    - name: redis
      port: 6379
      targetPort: redis
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: redis-sessions-scripts
  namespace: store
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
    kustomize.toolkit.fluxcd.io/substitute: disabled
data:
  start.sh: |
    #!/bin/sh
    # Starts a node of the Redis Cluster sessions in its pod, announces its current address, and rejoins the other nodes.
    set -eu
    umask 077
    # redis.conf cannot expand variables, so write the replication password to an in-memory file that it includes.
    {
      printf 'masterauth "'
      sed 's/[\\"]/\\&/g' /run/secrets/redis/replica-password | tr -d '\n'
      printf '"\n'
    } >/run/redis/secrets.conf
    REDISCLI_AUTH=$(cat /run/secrets/redis/operator-password)
    export REDISCLI_AUTH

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
    prepare_data /data

    self() { timeout 5 redis-cli -e -h localhost -p 6379 --user operator --tls --cacert /run/secrets/tls/ca.crt --cert /run/secrets/tls/tls.crt --key /run/secrets/tls/tls.key "$@" </dev/null 2>/dev/null; }

    # A pod gets a new address at every start. The others learn it when this node reaches one of them, but if all have restarted, no
    # node reaches any other. So resolve the name of every known node that does not respond, and meet it again if its address changed,
    # until all respond. Use only names from this node's nodes.conf. (A link that is still opening shows as connected, so also check
    # for an unanswered ping.)
    rejoin() {
      while sleep 5; do
        self cluster nodes >/tmp/nodes || continue
        awk '$3 !~ /myself|handshake|noaddr/ && ($5 != 0 || $8 != "connected" || $3 ~ /fail/) {
          split($2, part, ","); split(part[1], at, "@"); sub(/:[0-9]*$/, "", at[1]); print part[2], at[1], at[2] }' /tmp/nodes >/tmp/silent
        [ -s /tmp/silent ] || return 0
        while read -r name old bus; do
          [ -n "$bus" ] || continue
          new=$(getent hosts "$name" | awk 'NR == 1 { print $1 }')
          if [ -n "$new" ] && [ "$new" != "$old" ]; then
            echo "rejoin: $name has moved from $old to $new"
            self cluster meet "$new" 6379 "$bus" >/dev/null || true
          fi
        done </tmp/silent
      done
    }
    rejoin &

    # A replica that hears of its primary's new address from a third node notes the address, but goes on connecting to the old one.
    # That can happen whenever the primary restarts, so this loop never ends. The server refuses the command if a failover has
    # changed the role of either node in the meantime.
    follow_primary() {
      while sleep 5; do
        dialed=$(self info replication | tr -d '\r' | awk '
          sub(/^master_host:/, "") { host = $0 }
          $0 == "master_link_status:down" { print host }')
        [ -n "$dialed" ] || continue
        self cluster nodes | awk '
          $3 ~ /myself/ { primary = $4 }
          $3 !~ /fail|noaddr/ { sub(/:[0-9]*@.*/, "", $2); address[$1] = $2 }
          END { if (primary in address) print primary, address[primary] }' >/tmp/primary
        read -r primary address </tmp/primary || continue
        if [ "$address" != "$dialed" ]; then
          echo "follow_primary: the primary has moved from $dialed to $address"
          self cluster replicate "$primary" >/dev/null || true
        fi
      done
    }
    follow_primary &

    # is_unused: succeeds unless this node has slots, a primary or a replica. Slots begin at field 9.
    is_unused() {
      self cluster nodes | awk '
        $3 ~ /myself/ && ($3 !~ /master/ || NF > 8) { used = 1 }
        $3 ~ /myself/ { id = $1 }
        { followed[$4] = 1 }
        END { exit (used || id in followed) }'
    }

    # A node that has lost its volume starts as a stranger to the cluster, and the bootstrap Job has long ended. So the node runs
    # that script itself until it has a role. It waits first, to leave the nodes of a new deployment to the Job.
    take_role() {
      while sleep 30 && is_unused; do
        sh /scripts/bootstrap.sh --existing || true
      done
    }
    take_role &
    sh /scripts/probe.sh renew &
    # The server does not need this password.
    unset REDISCLI_AUTH
    # Redis 8's image bundles JSON, search, time series and Bloom filters. Its entrypoint would load them, but this script replaces it.
    for module in /usr/local/lib/redis/modules/*.so; do
      if [ -s "$module" ] && [ -x "$module" ]; then set -- "$@" --loadmodule "$module"; fi
    done
    exec redis-server /etc/redis/redis.conf --cluster-announce-ip "$POD_IP" "$@"
  probe.sh: |
    #!/bin/sh
    # Liveness and readiness probes for this pod. They do not check the other nodes, because a restart does not fix an isolated node
    # (R-K8-18, R-K8-19).
    #
    #   probe.sh live     it answers, even if it still loads its data
    #   probe.sh ready    it has joined the cluster and loaded its data, and is a primary or could take over
    #   probe.sh role     prints master or slave
    #   probe.sh synced   ready, part of a working cluster, and in sync if a replica; roll.sh waits for this
    #   probe.sh renew    makes the node load each renewed certificate
    set -eu
    # The mounted files may be newer than those the server has loaded, and from a CA that it does not trust yet. A restart also does
    # not fix an expired certificate. So skip certificate verification.
    loaded() { printf /run/redis/tls-%s 6379; }
    ask() {
      timeout 3 redis-cli -h localhost -p 6379 --tls --insecure "$@" </dev/null 2>&1
    }
    login() {
      REDISCLI_AUTH=$(cat /run/secrets/redis/operator-password)
      export REDISCLI_AUTH
    }
    known() { login && ask --user operator "$@" | tr -d '\r'; }

    # can_take_over INFO: the disruption budget counts a ready pod as a replacement for the primary (F-RD-23).
    can_take_over() {
      # A node with a new volume is a primary without slots until bootstrap.sh has given it its role. Slots begin at field 9.
      # A new shard is ready once it has a replica, so that a deployment does not wait for the resharding.
      known cluster nodes | awk '
        $3 ~ /myself/ { answered = 1 }
        $3 ~ /myself,master/ && NF < 9 { empty = $1 }
        { followed[$4] = 1 }
        END { exit (!answered || empty != "" && !(empty in followed)) }' || return 1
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

    case ${1:-live} in
    live)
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
      if can_take_over "$info"; then
        rm -f /run/redis/unready
        exit 0
      fi
      : >/run/redis/unready
      ;;
    renew)
      own=$(loaded)
      rm -rf "$own" "$own.new"
      mkdir "$own"
      cp /run/secrets/tls/ca.crt /run/secrets/tls/tls.crt /run/secrets/tls/tls.key "$own"
      while sleep 20; do
        if [ "$(cat /run/secrets/tls/ca.crt /run/secrets/tls/tls.crt /run/secrets/tls/tls.key | cksum)" = "$(cat "$own/ca.crt" "$own/tls.crt" "$own/tls.key" | cksum)" ]; then continue; fi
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
      known cluster info | grep -q '^cluster_state:ok' || exit 1
      known info replication | awk -F: '
        $1 == "role" { role = $2 } $1 == "master_link_status" { link = $2 }
        END { exit !(role == "master" || link == "up") }' && exit 0
      ;;
    esac
    exit 1
  handover.sh: |
    #!/bin/sh
    # Runs before a pod stops (a drain or an upgrade). If it is a primary, an in-sync replica takes over first. Clients see a pause of
    # about 0.2 s (measured) instead of a failover of several seconds. Without such a replica, the pod just stops.
    set -eu
    REDISCLI_AUTH=$(cat /run/secrets/redis/operator-password)
    export REDISCLI_AUTH
    on() {
      host=$1
      shift
      timeout 5 redis-cli -e -h "$host" -p 6379 --user operator --tls --cacert /run/secrets/tls/ca.crt --cert /run/secrets/tls/tls.crt --key /run/secrets/tls/tls.key "$@" </dev/null 2>/dev/null | tr -d '\r'
    }
    has_role() { on localhost info replication | grep -q "^role:$1"; }

    has_role master || exit 0
    # slave0:ip=…,port=…,state=online,offset=…,lag=0
    on localhost info replication | sed -n 's/^slave[0-9]*:ip=\([^,]*\),.*state=online,.*lag=[01]$/\1/p' >/tmp/handover
    while read -r replica; do
      on "$replica" cluster failover >/dev/null || continue
      for _ in 1 2 3 4 5 6 7 8; do
        if has_role slave; then exit 0; fi
        sleep 1
      done
    done </tmp/handover
    exit 0
  bootstrap.sh: |
    #!/bin/sh
    # Forms the Redis Cluster sessions in east exactly as declared (roles.md), and repairs it: a node that came back empty
    # rejoins as a replica of its shard. A new shard joins without slots, and undeclared nodes stay: reshard.sh finishes such a change.
    #
    #   bootstrap.sh              applies the changes and prints each command
    #   bootstrap.sh --plan       only prints the commands; --dry-run does the same
    #   bootstrap.sh --existing   only adds nodes to a cluster that has all its slots; an empty pod calls this
    #   bootstrap.sh --replace-lost-shard SHARD [--plan]
    #                             applies the changes after a shard has lost every copy and its nodes have started empty: the others
    #                             forget the lost nodes, and the declared nodes take the slots. THIS ABANDONS THE DATA OF THE SHARD.
    #                             Repeat the option for each lost shard.
    #
    # You can run it again at any time: it skips what is already as declared. It never moves a slot or deletes a key. It changes
    # nothing if the running cluster does not fit the declared layout (exit 3) or a node does not respond (exit 1).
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
    replace=
    existing=no
    while [ $# -gt 0 ]; do
      case $1 in
      --plan) plan=yes ;;
      --existing) existing=yes ;;
      --replace-lost-shard)
        case ${2:-} in
        '' | *[!0-9]* | 0?*) misused "$1 needs the number of a shard" ;;
        esac
        replace="$replace $2"
        shift
        ;;
      *) misused "unknown argument $1" ;;
      esac
      shift
    done

    # The declared layout: name host port bus shard rank first-slot last-slot zone. Rank 0 is the primary.
    layout() {
      printf '%s\n' 'redis-sessions-0 redis-sessions-0-0.redis-sessions-nodes.store.svc 6379 16379 0 0 0 5460 east-a'
      printf '%s\n' 'redis-sessions-1 redis-sessions-1-0.redis-sessions-nodes.store.svc 6379 16379 1 0 5461 10921 east-b'
      printf '%s\n' 'redis-sessions-2 redis-sessions-2-0.redis-sessions-nodes.store.svc 6379 16379 2 0 10922 16383 east-c'
      printf '%s\n' 'redis-sessions-3 redis-sessions-3-0.redis-sessions-nodes.store.svc 6379 16379 0 1 0 5460 east-b'
      printf '%s\n' 'redis-sessions-4 redis-sessions-4-0.redis-sessions-nodes.store.svc 6379 16379 1 1 5461 10921 east-c'
      printf '%s\n' 'redis-sessions-5 redis-sessions-5-0.redis-sessions-nodes.store.svc 6379 16379 2 1 10922 16383 east-a'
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

    # look all|any: asks every node for its id and its view; if one does not respond, `all` fails and `any` skips it.
    #   state: name id role primary-id slots ("-" for none) shard rank first-last
    #   views: asked-node id flags primary-id slots, a line for each node that each node knows
    look() {
      : >"$work/state"
      : >"$work/views"
      while read -r name host port _ shard rank first last zone; do
        if ! on "$name" cluster nodes >"$work/view"; then
          [ "$1" = any ] || return 1
          say "$name does not answer" >&2
          continue
        fi
        # A replica has no slots. Under Valkey, its line repeats the open slots of its primary.
        awk -v asked="$name" '
          { slots = "-" }
          $3 !~ /slave/ { for (i = 9; i <= NF; i++) slots = (i == 9 ? "" : slots ",") $i }
          { print asked, $1, $3, $4, slots }
        ' "$work/view" >"$work/lines"
        cat "$work/lines" >>"$work/views"
        own="$first-$last"
        if [ "$first" = "$last" ]; then own=$first; fi
        awk -v name="$name" -v place="$shard $rank $own" '$3 ~ /myself/ {
          print name, $2, ($3 ~ /slave/ ? "replica" : "primary"), $4, $5, place }' "$work/lines" >>"$work/state"
      done <"$work/layout"
    }

    # table: prints the current roles next to the declared ones.
    table() {
      printf '%-6s %-24s %-14s %-9s %-9s %s\n' shard node zone declared now 'address and slots'
      while read -r name host port _ shard rank _ _ zone; do
        case $rank in 0) declared=primary ;; -) declared=no ;; *) declared=replica ;; esac
        now=$(awk -v name="$name" '$1 == name { print $3 }' "$work/state")
        held=$(awk -v name="$name" '$1 == name && $5 != "-" { print " " $5 }' "$work/state")
        printf '%-6s %-24s %-14s %-9s %-9s %s\n' "$shard" "$name" "$zone" "$declared" "$now" "$host:$port$held"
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

    # discover all|any: like `look`, but first adds the undeclared nodes that respond to the layout. Such a node has the rank "-".
    # Its shard is that of the declared nodes that have the same primary, or else "-".
    discover() {
      cp "$work/declared" "$work/layout"
      look "$1" || return 1
      awk 'FILENAME ~ /state$/ { answered[$2] = 1; next }
        !($2 in answered) && $3 !~ /handshake|noaddr|fail(,|$)/ && !seen[$2]++ { print $1, $2 }
      ' "$work/state" "$work/views" >"$work/reported"
      while read -r reporter member_id; do add_member "$reporter" "$member_id"; done <"$work/reported"
      [ -n "$(departing)" ] || return 0

      look "$1" || return 1
      awk '{ group = ($3 == "primary" ? $2 : $4) }
        $7 != "-" { shard[group] = $6 }
        $7 == "-" && (group in shard) { $6 = shard[group] }
        { print }' "$work/state" >"$work/state.new"
      mv "$work/state.new" "$work/state"
      awk 'FNR == NR { shard[$1] = $6; next } $1 in shard { $5 = shard[$1] } { print }' "$work/state" "$work/layout" >"$work/layout.new"
      mv "$work/layout.new" "$work/layout"
    }

    # add_member REPORTER ID: adds a node that REPORTER knows. CLUSTER NODES gives its address as IP:PORT@BUS,HOSTNAME.
    add_member() {
      on "$1" cluster nodes | awk -v id="$2" '$1 == id {
        split($2, names, ",")
        split(names[1], ports, "@")
        match(ports[1], /:[0-9]+$/)
        print (names[2] != "" ? names[2] : substr(ports[1], 1, RSTART - 1)), substr(ports[1], RSTART + 1), ports[2]
      }' >"$work/address"
      read -r host port bus <"$work/address" || return 0
      if grep -Fq " $host $port " "$work/layout"; then return 0; fi
      member=$(member_name "$host" "$port")
      [ -z "$(field "$member" 1)" ] || return 0
      say "$member $host $port $bus - - - - -" >>"$work/layout"
      # Another node may have got this address since.
      [ "$(on "$member" cluster myid 2>/dev/null)" = "$2" ] || drop_row "$work/layout" "$member"
    }

    # state_of NAME COLUMN: prints one value from the last `look`.
    state_of() { awk -v name="$1" -v column="$2" '$1 == name { print $column }' "$work/state"; }

    # owner_of SHARD: prints the node that has the shard's slots, or that will get them.
    owner_of() {
      awk -v shard="$1" '$6 == shard && $5 != "-" { owner = $1 } $6 == shard && $7 == 0 { declared = $1 }
        END { print (owner != "" ? owner : declared) }' "$work/state"
    }

    # has_open_slots: succeeds if a slot is on its way to another node. Redis shows such a slot in brackets.
    has_open_slots() { awk '$5 ~ /\[/ { found = 1 } END { exit !found }' "$work/state"; }

    # each_slot: reads lists such as 0-99,512, and prints one slot on each line.
    each_slot() {
      tr , '\n' | awk -F- '/^[0-9]/ { for (slot = $1 + 0; slot <= $NF + 0; slot++) print slot }'
    }


    refused=no
    refuse() {
      printf 'refused: %s\n' "$*" >&2
      refused=yes
    }

    # change NAME COMMAND…: shows a command, and runs it unless this is a plan.
    changes=0
    change() {
      changes=$((changes + 1))
      say "  $1: $(shift && echo "$*")"
      if [ "$plan" = no ]; then on "$@" >"$work/reply" || fail "$1 answered: $(cat "$work/reply")"; fi
    }

    answers() { [ "$(on "$1" ping)" = PONG ] || { echo "$1 at $(field "$1" 2):$(field "$1" 3) does not answer"; return 1; } >&2; }

    # --- 1. Wait for every node; the cluster state is unknown without all of them
    while read -r name rest; do
      until_true "$name does not answer" answers "$name"
    done <"$work/layout"
    discover all || fail "a node stopped answering"

    # --- 2. Check that the running cluster fits the declared layout, before changing anything
    # A shard can be replaced only if its nodes are running, empty and alone. If a copy still exists, recover it with a failover instead.
    : >"$work/lost"
    for shard in $replace; do
      awk -v shard="$shard" '$6 == shard' "$work/state" >"$work/members"
      [ -s "$work/members" ] || fail "there is no shard $shard (roles.md)"
      while read -r name id role primary slots rest; do
        if [ "$slots" != - ] || [ "$role" != primary ]; then
          refuse "shard $shard is not lost: $name $(if [ "$slots" != - ]; then echo "holds the slots $slots"; else echo "follows $primary"; fi)"
        fi
      done <"$work/members"
    done
    # Nodes that are remembered but do not respond: id, whether every node sees it as failed and none follows it, and its slots.
    awk '
      FNR == NR { answers[$2] = 1; needed[$4] = 1; next }
      !($2 in answers) && $3 !~ /handshake/ {
        if (!($2 in slots) || $5 != "-") slots[$2] = $5
        if ($3 !~ /fail|noaddr/) needed[$2] = 1
      }
      END { for (id in slots) print id, (id in needed ? "no" : "yes"), slots[id] }' "$work/state" "$work/views" | sort >"$work/strangers"
    # Abandon no more shards than were named. Failed nodes without slots are their old replicas.
    replaced=$(say "$replace" | tr ' ' '\n' | sort -u | wc -w)
    if [ -n "$replace" ] && [ "$(awk '$3 != "-"' "$work/strangers" | wc -l)" -le "$replaced" ]; then
      awk '$2 == "yes" { print $1 }' "$work/strangers" >"$work/lost"
    fi
    while read -r id _ slots; do
      if grep -qx "$id" "$work/lost"; then continue; fi
      if [ "$slots" = - ]; then
        say "note: node $id is gone but still remembered; reshard.sh (on Kubernetes, roll.sh) removes it"
      else
        refuse "slots $slots belong to node $id, which is not declared and does not respond"
      fi
    done <"$work/strangers"

    # Only slots that no node has are assigned here, so new nodes never form a second cluster.
    awk 'FNR == NR { answers[$2] = 1; next } ($2 in answers) && !seen[$5]++ { print $5 }' "$work/state" "$work/views" | each_slot |
      awk '{ held[$1] = 1 } END { for (slot = 0; slot < 16384; slot++) if (!(slot in held)) print slot }' >"$work/free"
    # If all nodes have lost their volumes, an empty cluster would hide that loss from the clients and from the next backup.
    if [ "$existing" = yes ] && [ -s "$work/free" ]; then refuse 'no node has some of the slots, and --existing assigns none'; fi
    resharded=$(awk '$5 != "-" && $5 != $8 { found = 1 } END { print (found ? "yes" : "no") }' "$work/state")
    if [ "$resharded" = yes ]; then
      if [ -s "$work/free" ] && [ -z "$replace" ]; then refuse "$(($(wc -l <"$work/free"))) slots belong to no node that responds"; fi
      # If two clusters met, one of them would lose its slots and their keys.
      apart=$(awk 'FNR == NR { if ($5 != "-") owner[$2] = $1; next }
        { knows[$1, $2] = 1 }
        END { for (a in owner) for (b in owner) if (!((owner[a], b) in knows)) { print owner[a] " and " owner[b]; exit } }
      ' "$work/state" "$work/views")
      if [ -n "$apart" ] && [ -n "$(cut -d ' ' -f 5 "$work/state" | each_slot | sort | uniq -d)" ]; then
        refuse "$apart belong to different clusters"
      fi
    fi

    # Each shard must have at most one owner; the others follow it or are empty.
    : >"$work/owners"
    : >"$work/joins"
    awk '{ print $5 + 0 }' "$work/declared" | sort -nu >"$work/shards"
    while read -r shard; do
      awk -v shard="$shard" '$6 == shard' "$work/state" >"$work/members"
      owner=
      owner_id=
      while read -r name id role primary slots rest; do
        [ "$slots" != - ] || continue
        if [ -n "$owner" ]; then refuse "shard $shard has two owners: $owner and $name"; fi
        owner=$name
        owner_id=$id
      done <"$work/members"
      # The declared primary of a new shard may have replicas before it has slots.
      if [ -z "$owner" ]; then owner_id=$(awk '$7 == 0 && $3 == "primary" { print $2 }' "$work/members"); fi
      while read -r name id role primary slots rest; do
        [ "$slots" = - ] || continue
        if [ "$role" = replica ]; then
          of=$(awk -v id="$primary" '$2 == id { print $6 }' "$work/state")
          if [ -n "$of" ] && [ "$of" != "$shard" ]; then
            refuse "$name follows a node of shard $of; declared: shard $shard"
          elif [ -z "$owner" ] && [ "$primary" != "$owner_id" ]; then
            refuse "$name follows $primary, but nobody holds the slots of shard $shard"
          fi
          [ "$primary" = "$owner_id" ] || printf '%s %s\n' "$name" "$shard" >>"$work/joins"
        else
          keys=$(on "$name" dbsize) || fail "$name stopped answering"
          if [ "$keys" != 0 ]; then refuse "$name holds $keys keys but no slots"; fi
          printf '%s %s\n' "$name" "$shard" >>"$work/joins"
        fi
      done <"$work/members"
      printf '%s %s\n' "$shard" "${owner:--}" >>"$work/owners"
    done <"$work/shards"
    if [ "$refused" = yes ]; then
      echo "Nothing was changed: the running cluster does not match the declared layout. Start any node that is down. If nodes are in other shards, list the running shards under \`layout\` in the blueprint. For a shard that lost every copy, see README.md." >&2
      table >&2
      exit 3
    fi

    # --- 3. Assign unowned slots to their declared primaries
    # First forget the previous owners. All nodes must do so within a minute, or gossip brings them back (CLUSTER FORGET).
    sort -u "$work/lost" >"$work/forget"
    while read -r lost; do
      awk -v id="$lost" '$2 == id { print $1 }' "$work/views" >"$work/reminded"
      while read -r name; do
        change "$name" cluster forget "$lost"
      done <"$work/reminded"
    done <"$work/forget"
    # Give the new owner the highest epoch, so that its claim to the slots wins if a lost node returns.
    highest=0
    if [ -n "$replace" ]; then
      while read -r name rest; do
        epoch=$(info "$name" cluster cluster_current_epoch)
        if [ "$epoch" -gt "$highest" ]; then highest=$epoch; fi
      done <"$work/layout"
    fi
    # free_ranges SHARD: prints the first and last slot of each range that a shard without slots gets now.
    free_ranges() {
      if [ "$resharded" = no ]; then
        awk -v shard="$1" '$5 == shard && $6 == 0 { print $7, $8 }' "$work/layout"
        return
      fi
      # The replaced shards share the free slots. restore.sh finds the keys of any slots in a backup.
      position=$(say "$replace" | tr ' ' '\n' | sort -u | awk -v shard="$1" 'NF { count++ } NF && $1 == shard { print count }')
      awk -v position="${position:-0}" -v parts="$replaced" -v total="$(wc -l <"$work/free")" '
        int((NR - 1) * parts / total) + 1 == position { mine[$1] = 1 }
        END {
          for (slot = 0; slot < 16384; slot++) {
            if ((slot in mine) && !((slot - 1) in mine)) print slot
            if ((slot in mine) && !((slot + 1) in mine)) print slot
          }
        }' "$work/free"
    }
    while read -r shard owner; do
      [ "$owner" = - ] || continue
      ranges=$(free_ranges "$shard")
      [ -n "$ranges" ] || continue
      primary=$(awk -v shard="$shard" '$5 == shard && $6 == 0 { print $1 }' "$work/layout")
      known=$(awk -v name="$primary" '$1 == name' "$work/views" | wc -l)
      if [ "$((known))" -eq 1 ] && [ "$(info "$primary" cluster cluster_my_epoch)" = 0 ]; then
        # Start with distinct epochs, to avoid conflicts later.
        change "$primary" cluster set-config-epoch $((highest + shard + 1))
      fi
      # shellcheck disable=SC2086  # one argument for each number
      change "$primary" cluster addslotsrange $ranges
    done <"$work/owners"

    # --- 4. Introduce the nodes to each other
    hub=$(awk 'NR == 1 { print $1 }' "$work/layout")
    hub_id=$(awk -v name="$hub" '$1 == name { print $2 }' "$work/state")
    # introduce change|on: the hub meets every node, unless both already know each other.
    introduce() {
      while read -r name id rest; do
        [ "$name" != "$hub" ] || continue
        if ! awk -v a="$hub" -v b="$id" -v c="$name" -v d="$hub_id" '
          ($1 == a && $2 == b || $1 == c && $2 == d) && $3 !~ /handshake|noaddr/ { seen++ } END { exit seen != 2 }' "$work/views"; then
          ip=$(address "$name")
          [ -n "$ip" ] || { echo "the name $(field "$name" 2) has no address" >&2; return 1; }
          "$1" "$hub" cluster meet "$ip" "$(field "$name" 3)" "$(field "$name" 4)" || return 1
        fi
      done <"$work/state"
    }
    introduce change || fail "not every node was introduced"

    acquainted() {
      look all || return 1
      # Redis drops a handshake that takes longer than the node timeout, and may never try again. Meeting twice does no harm.
      introduce on >/dev/null || return 1
      count=$(wc -l <"$work/state")
      awk -v count="$((count))" '
        FNR == NR { declared[$2] = 1; next }
        ($2 in declared) && $3 !~ /handshake/ { known[$1]++ }
        END { for (name in known) if (known[name] != count) { print name " knows " known[name] " of " count; exit 1 } }
      ' "$work/state" "$work/views" >&2
    }
    if [ "$changes" -gt 0 ] && [ "$plan" = no ]; then until_true "not every node knows every other" acquainted; fi

    # --- 5. Attach the replicas
    while read -r name shard; do
      owner=$(awk -v shard="$shard" '$1 == shard { print $2 }' "$work/owners")
      if [ "$owner" = - ]; then owner=$(awk -v shard="$shard" '$5 == shard && $6 == 0 { print $1 }' "$work/layout"); fi
      [ "$name" != "$owner" ] || continue
      owner_id=$(awk -v name="$owner" '$1 == name { print $2 }' "$work/state")
      # A node learns of the other's slots a moment after it has met it.
      change "$name" cluster replicate "$owner_id"
    done <"$work/joins"

    # is_unfinished: succeeds if the cluster has undeclared nodes, an open slot, or a shard that waits for slots.
    is_unfinished() { [ -n "$(departing)" ] || has_open_slots || { [ ! -s "$work/free" ] && grep -q ' -$' "$work/owners"; }; }
    summary='all is as declared'
    if is_unfinished; then
      summary='every declared node has joined'
      say 'unfinished: slots must move, or nodes must leave; run reshard.sh (on Kubernetes, roll.sh)'
    fi

    if [ "$plan" = yes ]; then
      if [ "$changes" = 0 ]; then say "nothing to do"; else say "plan: $changes commands; nothing was changed"; fi
      exit 0
    fi

    # --- 6. Wait until every node reports a healthy cluster and every replica is in sync
    works() {
      while read -r name rest; do
        [ "$(info "$name" cluster cluster_state)" = ok ] || { echo "$name: cluster_state is not ok" >&2; return 1; }
        [ "$(info "$name" cluster cluster_slots_ok)" = 16384 ] || { echo "$name: not all slots are served" >&2; return 1; }
        if [ "$(info "$name" replication role)" != master ]; then
          [ "$(info "$name" replication master_link_status)" = up ] || { echo "$name: no link to its primary" >&2; return 1; }
        fi
      done <"$work/declared"
    }
    until_true "the cluster does not work yet" works
    as_declared() {
      discover all || return 1
      # Every node must see each member of a shard follow the shard's owner.
      awk '
        FNR == NR {
          if ($6 != "-") shard[$2] = $6
          name[$2] = $1
          has_slots[$2] = ($5 ~ /^[0-9]/)
          if ($5 != "-" || $7 == 0 && !($6 in owner)) owner[$6] = $2
          next
        }
        ($2 in shard) && $2 != owner[shard[$2]] && $4 != owner[shard[$2]] {
          print $1 ": " name[$2] " does not follow the owner of its shard"; exit 1 }
        has_slots[$2] && $5 == "-" { print $1 ": " name[$2] " has no slots yet"; exit 1 }
      ' "$work/state" "$work/views" >&2
    }
    until_true "the layout is not the declared one" as_declared
    table
    if [ "$changes" = 0 ]; then say "nothing to do: $summary"; else say "done: $changes commands"; fi
    if awk '$7 != "-" && ($7 == 0) != ($3 == "primary") { found = 1 } END { exit !found }' "$work/state"; then
      say "note: some roles differ since a failover; failback.sh restores the declared ones"
    fi
  failback.sh: |
    #!/bin/sh
    # Restores the declared primaries (roles.md) of the Redis Cluster sessions in east, one shard at a time. No write is lost:
    # CLUSTER FAILOVER pauses the old primary during the change (about 0.2 s, measured).
    #
    # Run it when a zone is back. Until then the primaries share too few zones, and the next failure may stop the cluster (R-RD-06).
    #
    #   failback.sh          performs the failback
    #   failback.sh --plan   only shows what it would do; --dry-run does the same
    #
    # A shard whose declared primary is not reachable or not in sync is left as it is, and the exit status is 1.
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
      printf '%s\n' 'redis-sessions-0 redis-sessions-0-0.redis-sessions-nodes.store.svc 6379 16379 0 0 0 5460 east-a'
      printf '%s\n' 'redis-sessions-1 redis-sessions-1-0.redis-sessions-nodes.store.svc 6379 16379 1 0 5461 10921 east-b'
      printf '%s\n' 'redis-sessions-2 redis-sessions-2-0.redis-sessions-nodes.store.svc 6379 16379 2 0 10922 16383 east-c'
      printf '%s\n' 'redis-sessions-3 redis-sessions-3-0.redis-sessions-nodes.store.svc 6379 16379 0 1 0 5460 east-b'
      printf '%s\n' 'redis-sessions-4 redis-sessions-4-0.redis-sessions-nodes.store.svc 6379 16379 1 1 5461 10921 east-c'
      printf '%s\n' 'redis-sessions-5 redis-sessions-5-0.redis-sessions-nodes.store.svc 6379 16379 2 1 10922 16383 east-a'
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

    # look all|any: asks every node for its id and its view; if one does not respond, `all` fails and `any` skips it.
    #   state: name id role primary-id slots ("-" for none) shard rank first-last
    #   views: asked-node id flags primary-id slots, a line for each node that each node knows
    look() {
      : >"$work/state"
      : >"$work/views"
      while read -r name host port _ shard rank first last zone; do
        if ! on "$name" cluster nodes >"$work/view"; then
          [ "$1" = any ] || return 1
          say "$name does not answer" >&2
          continue
        fi
        # A replica has no slots. Under Valkey, its line repeats the open slots of its primary.
        awk -v asked="$name" '
          { slots = "-" }
          $3 !~ /slave/ { for (i = 9; i <= NF; i++) slots = (i == 9 ? "" : slots ",") $i }
          { print asked, $1, $3, $4, slots }
        ' "$work/view" >"$work/lines"
        cat "$work/lines" >>"$work/views"
        own="$first-$last"
        if [ "$first" = "$last" ]; then own=$first; fi
        awk -v name="$name" -v place="$shard $rank $own" '$3 ~ /myself/ {
          print name, $2, ($3 ~ /slave/ ? "replica" : "primary"), $4, $5, place }' "$work/lines" >>"$work/state"
      done <"$work/layout"
    }

    # table: prints the current roles next to the declared ones.
    table() {
      printf '%-6s %-24s %-14s %-9s %-9s %s\n' shard node zone declared now 'address and slots'
      while read -r name host port _ shard rank _ _ zone; do
        case $rank in 0) declared=primary ;; -) declared=no ;; *) declared=replica ;; esac
        now=$(awk -v name="$name" '$1 == name { print $3 }' "$work/state")
        held=$(awk -v name="$name" '$1 == name && $5 != "-" { print " " $5 }' "$work/state")
        printf '%-6s %-24s %-14s %-9s %-9s %s\n' "$shard" "$name" "$zone" "$declared" "$now" "$host:$port$held"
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

    # discover all|any: like `look`, but first adds the undeclared nodes that respond to the layout. Such a node has the rank "-".
    # Its shard is that of the declared nodes that have the same primary, or else "-".
    discover() {
      cp "$work/declared" "$work/layout"
      look "$1" || return 1
      awk 'FILENAME ~ /state$/ { answered[$2] = 1; next }
        !($2 in answered) && $3 !~ /handshake|noaddr|fail(,|$)/ && !seen[$2]++ { print $1, $2 }
      ' "$work/state" "$work/views" >"$work/reported"
      while read -r reporter member_id; do add_member "$reporter" "$member_id"; done <"$work/reported"
      [ -n "$(departing)" ] || return 0

      look "$1" || return 1
      awk '{ group = ($3 == "primary" ? $2 : $4) }
        $7 != "-" { shard[group] = $6 }
        $7 == "-" && (group in shard) { $6 = shard[group] }
        { print }' "$work/state" >"$work/state.new"
      mv "$work/state.new" "$work/state"
      awk 'FNR == NR { shard[$1] = $6; next } $1 in shard { $5 = shard[$1] } { print }' "$work/state" "$work/layout" >"$work/layout.new"
      mv "$work/layout.new" "$work/layout"
    }

    # add_member REPORTER ID: adds a node that REPORTER knows. CLUSTER NODES gives its address as IP:PORT@BUS,HOSTNAME.
    add_member() {
      on "$1" cluster nodes | awk -v id="$2" '$1 == id {
        split($2, names, ",")
        split(names[1], ports, "@")
        match(ports[1], /:[0-9]+$/)
        print (names[2] != "" ? names[2] : substr(ports[1], 1, RSTART - 1)), substr(ports[1], RSTART + 1), ports[2]
      }' >"$work/address"
      read -r host port bus <"$work/address" || return 0
      if grep -Fq " $host $port " "$work/layout"; then return 0; fi
      member=$(member_name "$host" "$port")
      [ -z "$(field "$member" 1)" ] || return 0
      say "$member $host $port $bus - - - - -" >>"$work/layout"
      # Another node may have got this address since.
      [ "$(on "$member" cluster myid 2>/dev/null)" = "$2" ] || drop_row "$work/layout" "$member"
    }

    # state_of NAME COLUMN: prints one value from the last `look`.
    state_of() { awk -v name="$1" -v column="$2" '$1 == name { print $column }' "$work/state"; }

    # owner_of SHARD: prints the node that has the shard's slots, or that will get them.
    owner_of() {
      awk -v shard="$1" '$6 == shard && $5 != "-" { owner = $1 } $6 == shard && $7 == 0 { declared = $1 }
        END { print (owner != "" ? owner : declared) }' "$work/state"
    }

    # has_open_slots: succeeds if a slot is on its way to another node. Redis shows such a slot in brackets.
    has_open_slots() { awk '$5 ~ /\[/ { found = 1 } END { exit !found }' "$work/state"; }

    # each_slot: reads lists such as 0-99,512, and prints one slot on each line.
    each_slot() {
      tr , '\n' | awk -F- '/^[0-9]/ { for (slot = $1 + 0; slot <= $NF + 0; slot++) print slot }'
    }


    # in_sync NAME: succeeds if the node is in sync with its primary.
    in_sync() {
      [ "$(info "$1" replication master_link_status)" = up ] || { echo "$1: no link to its primary" >&2; return 1; }
      [ "$(info "$1" replication master_sync_in_progress)" = 0 ] || { echo "$1: still syncing from its primary" >&2; return 1; }
      [ "$(info "$1" cluster cluster_state)" = ok ] || { echo "$1: cluster_state is not ok" >&2; return 1; }
    }
    is_primary() { [ "$(info "$1" replication role)" = master ]; }

    # followed NAME SHARD: succeeds if all other responding nodes of the shard follow NAME.
    followed() {
      id=$(on "$1" cluster myid)
      awk -v name="$1" -v shard="$2" '$5 == shard && $1 != name { print $1 }' "$work/layout" >"$work/others"
      while read -r other; do
        on "$other" cluster nodes >"$work/other" 2>/dev/null || continue
        awk -v id="$id" '$3 ~ /myself/ && $4 == id { found = 1 } END { exit !found }' "$work/other" || {
          echo "$other does not follow $1 yet" >&2
          return 1
        }
      done <"$work/others"
    }

    await_network
    # The current primary of a shard may be a node that is no longer declared.
    discover any 2>/dev/null
    left=0
    awk '$6 == 0 { print $1, $5 }' "$work/layout" >"$work/primaries"
    while read -r name shard; do
      if ! role=$(info "$name" replication role 2>/dev/null) || [ -z "$role" ]; then
        say "shard $shard: $name does not answer; left as it is"
        left=$((left + 1))
        continue
      fi
      if [ "$role" = master ]; then
        slots=$(on "$name" cluster nodes | awk '$3 ~ /myself/ { print (NF > 8 ? $9 : "-") }')
        if [ -z "$slots" ]; then
          say "shard $shard: $name does not answer; left as it is"
          left=$((left + 1))
        elif [ "$slots" = - ]; then
          say "shard $shard: $name is a primary without slots: run bootstrap.sh first, or reshard.sh if the shard is new"
          left=$((left + 1))
        else
          say "shard $shard: $name is its primary, as declared"
        fi
        continue
      fi
      primary=$(on "$name" cluster nodes | awk '$3 ~ /myself/ { print $4 }')
      ours=no
      awk -v shard="$shard" '$5 == shard { print $1 }' "$work/layout" >"$work/mates"
      while read -r mate; do
        if mate_id=$(on "$mate" cluster myid 2>/dev/null) && [ "$mate_id" = "$primary" ]; then ours=yes; fi
      done <"$work/mates"
      if [ "$ours" = no ]; then
        say "shard $shard: $name follows a node of another shard or one that does not answer; left as it is"
        left=$((left + 1))
        continue
      fi
      say "shard $shard: $name takes over"
      say "  $name: cluster failover"
      [ "$plan" = no ] || continue
      (until_true "$name is not in sync" in_sync "$name") || {
        left=$((left + 1))
        continue
      }
      # A manual failover times out after five seconds (CLUSTER_MF_TIMEOUT). Retry, but never force it.
      done_=no
      for try in 1 2 3; do
        on "$name" cluster failover >"$work/reply" 2>&1 || say "  try $try: $(cat "$work/reply")"
        if (limit=8 && until_true "$name did not take over" is_primary "$name") 2>"$work/try"; then
          done_=yes
          break
        fi
      done
      if [ "$done_" = yes ]; then
        (until_true "not every replica follows $name" followed "$name" "$shard") || left=$((left + 1))
      else
        say "shard $shard: $(cat "$work/try")"
        left=$((left + 1))
      fi
    done <"$work/primaries"

    if [ "$left" -gt 0 ]; then fail "$left shards are not as declared"; fi
    if [ "$plan" = yes ]; then exit 0; fi
    say "all primaries are as declared"
  users.sh: |
    #!/bin/sh
    # Gives the users `app` and `default` in this pod the rights and passwords of the mounted users file. load-users.sh calls it.
    #
    #   users.sh RULES   exits with 3 unless both this script and the mounted file have these rules
    #
    # ACL LOAD would close connections, and would remove the old password in the middle of a rotation. ACL SETUSER does neither.
    set -eu
    app_rules='~* &* +@all -@admin -@dangerous +client|list +info'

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
  restore.sh: |
    #!/bin/sh
    # Restores the snapshot of one shard of the Redis Cluster sessions in east into its primary, and waits until the replicas have copied it.
    #
    #   restore.sh NODE SET           SET is a directory with manifest.json and the files that it names, decrypted
    #   restore.sh --check NODE SET   only checks whether the restore is possible
    #   restore.sh --over NODE SET    replaces the keys that the node holds; only the files moved aside remain
    #   restore.sh --finish NODE SET  finishes a run that ended when it stopped the node (in its container)
    #   --dry-run                     with any of these: makes the same checks, says what it would do, and changes nothing
    #
    # Stop traffic from the services. Run it on the host or in the pod of NODE while the node and the cluster run, one shard at a
    # time. It stops the node, and the supervisor restarts it. Meanwhile failover is blocked, because an empty replica that took over
    # would empty the shard again. Old files are moved aside, never deleted.
    #
    # NODE gets the keys of the slots that it has now. If the set has other shards, a temporary redis-server collects those keys
    # from its files. That takes the memory of one saved shard; extract.sh can do it on another machine.
    # Exit status 0: the shard has the keys of the snapshot. 1: failed. 2: wrong usage. 3: refused, nothing was changed.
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

    mode=
    case ${1:-} in
    --check | --over | --finish)
      mode=$1
      shift
      ;;
    esac
    for argument; do
      case $argument in -*) misused "unknown argument $argument" ;; esac
    done
    [ $# -eq 2 ] || misused 'expected a node and a set'
    node=$1
    set_dir=$2

    # The declared layout: name host port bus shard rank first-slot last-slot zone. Rank 0 is the primary.
    layout() {
      printf '%s\n' 'redis-sessions-0 redis-sessions-0-0.redis-sessions-nodes.store.svc 6379 16379 0 0 0 5460 east-a'
      printf '%s\n' 'redis-sessions-1 redis-sessions-1-0.redis-sessions-nodes.store.svc 6379 16379 1 0 5461 10921 east-b'
      printf '%s\n' 'redis-sessions-2 redis-sessions-2-0.redis-sessions-nodes.store.svc 6379 16379 2 0 10922 16383 east-c'
      printf '%s\n' 'redis-sessions-3 redis-sessions-3-0.redis-sessions-nodes.store.svc 6379 16379 0 1 0 5460 east-b'
      printf '%s\n' 'redis-sessions-4 redis-sessions-4-0.redis-sessions-nodes.store.svc 6379 16379 1 1 5461 10921 east-c'
      printf '%s\n' 'redis-sessions-5 redis-sessions-5-0.redis-sessions-nodes.store.svc 6379 16379 2 1 10922 16383 east-a'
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

    # look all|any: asks every node for its id and its view; if one does not respond, `all` fails and `any` skips it.
    #   state: name id role primary-id slots ("-" for none) shard rank first-last
    #   views: asked-node id flags primary-id slots, a line for each node that each node knows
    look() {
      : >"$work/state"
      : >"$work/views"
      while read -r name host port _ shard rank first last zone; do
        if ! on "$name" cluster nodes >"$work/view"; then
          [ "$1" = any ] || return 1
          say "$name does not answer" >&2
          continue
        fi
        # A replica has no slots. Under Valkey, its line repeats the open slots of its primary.
        awk -v asked="$name" '
          { slots = "-" }
          $3 !~ /slave/ { for (i = 9; i <= NF; i++) slots = (i == 9 ? "" : slots ",") $i }
          { print asked, $1, $3, $4, slots }
        ' "$work/view" >"$work/lines"
        cat "$work/lines" >>"$work/views"
        own="$first-$last"
        if [ "$first" = "$last" ]; then own=$first; fi
        awk -v name="$name" -v place="$shard $rank $own" '$3 ~ /myself/ {
          print name, $2, ($3 ~ /slave/ ? "replica" : "primary"), $4, $5, place }' "$work/lines" >>"$work/state"
      done <"$work/layout"
    }

    # table: prints the current roles next to the declared ones.
    table() {
      printf '%-6s %-24s %-14s %-9s %-9s %s\n' shard node zone declared now 'address and slots'
      while read -r name host port _ shard rank _ _ zone; do
        case $rank in 0) declared=primary ;; -) declared=no ;; *) declared=replica ;; esac
        now=$(awk -v name="$name" '$1 == name { print $3 }' "$work/state")
        held=$(awk -v name="$name" '$1 == name && $5 != "-" { print " " $5 }' "$work/state")
        printf '%-6s %-24s %-14s %-9s %-9s %s\n' "$shard" "$name" "$zone" "$declared" "$now" "$host:$port$held"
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

    # discover all|any: like `look`, but first adds the undeclared nodes that respond to the layout. Such a node has the rank "-".
    # Its shard is that of the declared nodes that have the same primary, or else "-".
    discover() {
      cp "$work/declared" "$work/layout"
      look "$1" || return 1
      awk 'FILENAME ~ /state$/ { answered[$2] = 1; next }
        !($2 in answered) && $3 !~ /handshake|noaddr|fail(,|$)/ && !seen[$2]++ { print $1, $2 }
      ' "$work/state" "$work/views" >"$work/reported"
      while read -r reporter member_id; do add_member "$reporter" "$member_id"; done <"$work/reported"
      [ -n "$(departing)" ] || return 0

      look "$1" || return 1
      awk '{ group = ($3 == "primary" ? $2 : $4) }
        $7 != "-" { shard[group] = $6 }
        $7 == "-" && (group in shard) { $6 = shard[group] }
        { print }' "$work/state" >"$work/state.new"
      mv "$work/state.new" "$work/state"
      awk 'FNR == NR { shard[$1] = $6; next } $1 in shard { $5 = shard[$1] } { print }' "$work/state" "$work/layout" >"$work/layout.new"
      mv "$work/layout.new" "$work/layout"
    }

    # add_member REPORTER ID: adds a node that REPORTER knows. CLUSTER NODES gives its address as IP:PORT@BUS,HOSTNAME.
    add_member() {
      on "$1" cluster nodes | awk -v id="$2" '$1 == id {
        split($2, names, ",")
        split(names[1], ports, "@")
        match(ports[1], /:[0-9]+$/)
        print (names[2] != "" ? names[2] : substr(ports[1], 1, RSTART - 1)), substr(ports[1], RSTART + 1), ports[2]
      }' >"$work/address"
      read -r host port bus <"$work/address" || return 0
      if grep -Fq " $host $port " "$work/layout"; then return 0; fi
      member=$(member_name "$host" "$port")
      [ -z "$(field "$member" 1)" ] || return 0
      say "$member $host $port $bus - - - - -" >>"$work/layout"
      # Another node may have got this address since.
      [ "$(on "$member" cluster myid 2>/dev/null)" = "$2" ] || drop_row "$work/layout" "$member"
    }

    # state_of NAME COLUMN: prints one value from the last `look`.
    state_of() { awk -v name="$1" -v column="$2" '$1 == name { print $column }' "$work/state"; }

    # owner_of SHARD: prints the node that has the shard's slots, or that will get them.
    owner_of() {
      awk -v shard="$1" '$6 == shard && $5 != "-" { owner = $1 } $6 == shard && $7 == 0 { declared = $1 }
        END { print (owner != "" ? owner : declared) }' "$work/state"
    }

    # has_open_slots: succeeds if a slot is on its way to another node. Redis shows such a slot in brackets.
    has_open_slots() { awk '$5 ~ /\[/ { found = 1 } END { exit !found }' "$work/state"; }

    # each_slot: reads lists such as 0-99,512, and prints one slot on each line.
    each_slot() {
      tr , '\n' | awk -F- '/^[0-9]/ { for (slot = $1 + 0; slot <= $NF + 0; slot++) print slot }'
    }


    # spare_memory: prints the bytes that the host has available, or that the limit of the container or of the process leaves.
    # Unknown prints nothing.
    spare_memory() {
      {
        awk '$1 == "MemAvailable:" { printf "%.0f\n", $2 * 1024 }' /proc/meminfo || true
        awk '/^Max data size/ && $4 != "unlimited" { print $4 }' /proc/self/limits || true
        awk 'FNR == NR { limit = $1; next } $1 == "anon" && limit != "max" { printf "%.0f\n", limit - $2 }' \
          /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory.stat || true
        awk 'FNR == NR { limit = $1; next } $1 == "total_rss" { printf "%.0f\n", limit - $2 }' \
          /sys/fs/cgroup/memory/memory.limit_in_bytes /sys/fs/cgroup/memory/memory.stat || true
      } 2>/dev/null | sort -n | head -n 1
    }

    # saved_memory: prints the bytes that the server used when it wrote the snapshot that was checked last. Unknown prints nothing.
    saved_memory() { sed -n "s/.*used-mem = '\([0-9]*\)'.*/\1/p" "$work/checked" | sort -n | tail -n 1; }

    # check_within KIB PROGRAM FILE: the program loads each key whole. Without a limit of its own, the kernel would kill the
    # container, or a server beside it. A program that aborts writes no core file.
    # shellcheck disable=SC3045  # dash, bash and BusyBox have these options
    check_within() (
      ulimit -c 0
      [ -z "$1" ] || ulimit -d "$1"
      "$2" "$3" || exit 1
    )

    # lacked_memory KIB: whether that limit may have stopped the check. Redis 7 reports that like a damaged value.
    lacked_memory() {
      [ -n "$1" ] && ! grep -q -e 'RDB CRC error' -e 'Invalid object type' "$work/checked" || return 1
      # The allocator takes up to a third more than the data, and the program needs some memory to start.
      saved=$(saved_memory)
      [ $((${saved:-0} / 768 + 32768)) -gt "$1" ]
    }

    # snapshot FILE: succeeds if FILE is a complete snapshot; otherwise sets `why`. Status 2 means that the installed tools cannot
    # read it: they are older than the server, or are Redis tools and Valkey wrote it. A server of their version could not load it
    # either. A check that cannot run to its end says so, and stops no backup and no restore.
    snapshot() {
      why=
      : >"$work/checked"
      # Valkey snapshots begin with VALKEY (F-RD-22). All snapshots end with a marker and a checksum.
      case $(head -c 9 "$1" | tr -cd '[:alnum:]') in
      REDIS[0-9][0-9][0-9][0-9] | VALKEY[0-9][0-9][0-9]) ;;
      *) why='it does not begin like a snapshot' ;;
      esac
      [ "$(tail -c 9 "$1" | od -A n -t x1 -N 1 | tr -d ' ')" = ff ] || why=${why:-'its end is missing'}
      [ -z "$why" ] || return 1

      if ! check=$(command -v valkey-check-rdb || command -v redis-check-rdb); then
        echo "note: the keys in ${1##*/} were not checked, because redis-check-rdb is not installed" >&2
        return 0
      fi
      # Three quarters of the spare memory, in KiB.
      room=$(spare_memory | awk '{ printf "%.0f", ($1 > 0 ? $1 : 0) * 0.75 / 1024 + 1 }')
      if check_within "$room" "$check" "$1" >"$work/checked" 2>&1; then return 0; fi
      why="${check##*/}: $(grep -v '^\[info\]' "$work/checked" | tail -n 3)"
      if grep -q -e "Can't handle RDB format" -e 'Wrong signature' "$work/checked"; then return 2; fi
      lacked_memory "$room" || return 1
      echo "note: not all keys in ${1##*/} were checked, because the check has only $((room / 1024)) MiB here" >&2
    }

    # manifest_value KEY: reads lines of a manifest, which has one for each shard, and prints one value of each.
    manifest_value() { sed -n -e "s/.*\"$1\": \"\([^\"]*\)\".*/\1/p" -e "s/.*\"$1\": \([0-9][0-9]*\).*/\1/p"; }

    # verify_entry SET LINE: refuses unless the file of a manifest's line is intact. Sets `file`.
    verify_entry() {
      file="$1/$(say "$2" | manifest_value file)"
      [ -r "$file" ] || refuse "$file is missing; if it is encrypted, first decrypt it with the settings in backup.sh"
      [ "$(sha256sum <"$file" | cut -d ' ' -f 1)" = "$(say "$2" | manifest_value sha256)" ] || refuse "$file does not match the manifest (sha256)"
      snapshot "$file" || refuse "Redis could not load $file: $why"
    }

    # transfer_seconds PATH: the limit for a program that shows no progress. It allows ten minutes, and then 64 KiB a second.
    transfer_seconds() { du -skL "$1" | awk '{ print 600 + int($1 / 64) }'; }

    # A temporary server filters the snapshots. It has no TCP port, and only this account can reach its socket.
    helper_pid=
    guard_pid=
    helper() (
      unset REDISCLI_AUTH
      exec redis-cli -e -s "$work/helper.sock" "$@"
    )
    helper_memory() { helper info memory </dev/null | tr -d '\r' | awk -F: '$1 == "used_memory" { print $2 }'; }
    stop_helper() {
      [ -n "$helper_pid" ] || return 0
      kill -KILL "$helper_pid" 2>/dev/null || true
      wait "$helper_pid" 2>/dev/null || true
      # The guard ends within a second of the server.
      [ -z "$guard_pid" ] || wait "$guard_pid" || true
      helper_pid=
      guard_pid=
    }

    # guard_helper SECONDS: kills the temporary server after that time, or as soon as this script has been killed. That also ends a
    # call that waits for the server. `timeout` would not do: a busy server needs SIGKILL, which `timeout` cannot pass on.
    guard_helper() {
      left=$1
      while [ "$left" -gt 0 ] && kill -0 $$; do
        sleep 1
        kill -0 "$helper_pid" || return 0
        left=$((left - 1))
      done
      echo "it has not finished within ${1}s" >>"$work/helper.log" || true
      kill -KILL "$helper_pid"
    }

    # become_helper OPTION…: replaces a background shell with a temporary server. A snapshot may have keys of the modules.
    become_helper() {
    # Redis 8's image bundles JSON, search, time series and Bloom filters. Its entrypoint would load them, but this script replaces it.
    for module in /usr/local/lib/redis/modules/*.so; do
      if [ -s "$module" ] && [ -x "$module" ]; then set -- "$@" --loadmodule "$module"; fi
    done
    exec redis-server --port 0 --unixsocket "$work/helper.sock" --dbfilename part.rdb --save '' --busy-reply-threshold 0 "$@"
    }

    # start_helper FILE DIRECTORY: loads a snapshot. SAVE replaces the link, so the original stays as it is.
    start_helper() {
      ln -sf "$(realpath "$1")" "$2/part.rdb"
      become_helper --dir "$2" </dev/null >"$work/helper.log" 2>&1 &
      helper_pid=$!
      guard_helper "$(transfer_seconds "$1")" </dev/null >/dev/null 2>&1 &
      guard_pid=$!
      until helper dbsize </dev/null >/dev/null 2>&1; do
        kill -0 "$helper_pid" 2>/dev/null || refuse "a temporary redis-server could not load $1: $(tail -n 3 "$work/helper.log")"
        sleep 0.2
      done
    }

    # keep_slots: reads slot numbers, and deletes all other keys from the temporary server.
    keep_slots() {
      helper -x eval '
        local wanted = {}
        for slot in string.gmatch(ARGV[1], "%d+") do wanted[tonumber(slot)] = true end

        -- The slot of a key is the CRC16 of its hash tag, or else of the whole key, modulo 16384.
        local remainders = {}
        for byte = 0, 255 do
          local crc = byte * 256
          for _ = 1, 8 do crc = bit.bxor(crc * 2, crc >= 0x8000 and 0x11021 or 0) end
          remainders[byte] = crc
        end
        local function slot_of(key)
          local tag = string.match(key, "^[^{]*{([^}]+)}") or key
          local crc = 0
          for at = 1, #tag do
            crc = bit.bxor(crc % 256 * 256, remainders[bit.bxor(bit.rshift(crc, 8), string.byte(tag, at))])
          end
          return crc % 16384
        end

        local cursor = "0"
        repeat
          local page = redis.call("SCAN", cursor, "COUNT", 1000)
          cursor = page[1]
          for _, key in ipairs(page[2]) do
            if not wanted[slot_of(key)] then redis.call("DEL", key) end
          end
        until cursor == "0"
        return redis.call("DBSIZE")' 0
    }

    # extract_slots SET SLOTS DIRECTORY: writes DIRECTORY/extracted.rdb with all keys of the set that belong to SLOTS. It loads
    # one shard at a time. Sets `extracted_memory` to an estimate of the bytes that these keys need in memory.
    extract_slots() {
      say "$2" | each_slot | sort -u >"$work/wanted"
      grep '"slots":' "$1/manifest.json" >"$work/entries" || refuse "$1/manifest.json lists no shard"
      manifest_value slots <"$work/entries" | each_slot | sort >"$work/saved"
      [ -z "$(uniq -d "$work/saved")" ] || refuse "$1/manifest.json gives one slot to two shards"
      [ -z "$(comm -23 "$work/wanted" "$work/saved")" ] || refuse "$1 lacks some of the slots $2"

      extracted_memory=0
      : >"$3/extracted.rdb"
      while read -r entry; do
        say "$entry" | manifest_value slots | each_slot | sort | comm -12 - "$work/wanted" >"$work/shared"
        [ -s "$work/shared" ] || continue
        verify_entry "$1" "$entry"
        needed=$(saved_memory)
        spare=$(spare_memory)
        if [ -n "$needed" ] && [ -n "$spare" ] && [ "$needed" -gt "$spare" ]; then
          refuse "loading $file takes $((needed / 1048576)) MiB, and $((spare / 1048576)) MiB are free here." \
            "On a machine with more memory, run: extract.sh SET $2 DIRECTORY. Then restore DIRECTORY."
        fi
        append_part "$file" "$3"
      done <"$work/entries"
      # The end marker, and a checksum of zero, which Redis reads as "none".
      printf '\377\0\0\0\0\0\0\0\0' >>"$3/extracted.rdb"
      snapshot "$3/extracted.rdb" || refuse "Redis could not load the extracted keys: $why"
    }

    # append_part FILE DIRECTORY: adds the keys of the shared slots. A snapshot is a list of records between nine bytes of header
    # and nine bytes of trailer, so the records of several snapshots can follow each other.
    append_part() {
      start_helper "$1" "$2"
      kept=$(keep_slots <"$work/shared") || refuse "cannot filter $1: $(tail -n 3 "$work/helper.log")"
      used=$(helper_memory)
      [ -n "$used" ] || refuse "the temporary redis-server has stopped: $(tail -n 3 "$work/helper.log")"
      extracted_memory=$((extracted_memory + used))
      first_byte=1
      if [ -s "$2/extracted.rdb" ]; then
        first_byte=10
        # Every shard has the same function libraries, and Redis refuses to load a library twice.
        helper function flush </dev/null >/dev/null || refuse "cannot filter $1: $(tail -n 3 "$work/helper.log")"
      fi
      helper save </dev/null >/dev/null || refuse "cannot write to $2: $(tail -n 3 "$work/helper.log")"
      stop_helper
      head -c "$(($(wc -c <"$2/part.rdb") - 9))" "$2/part.rdb" | tail -c "+$first_byte" >>"$2/extracted.rdb"
      rm "$2/part.rdb"
      say "${1##*/}: $kept keys in $(($(wc -l <"$work/shared"))) slots"
    }

    refuse() {
      printf '%s: refused: %s\n' "${0##*/}" "$*" >&2
      exit 3
    }

    # --- 1. Find the node and its replicas
    is_member() { discover any 2>/dev/null && [ -n "$(field "$node" 1)" ]; }
    # A node that is no longer declared is found only once it has started again.
    if [ "$mode" = --finish ] && [ -z "$(field "$node" 1)" ]; then (limit=30 && until_true '' is_member) 2>/dev/null || true; fi
    is_member || refuse "$node is not a node of this cluster (roles.md)"
    shard=$(field "$node" 5)
    [ -r "$set_dir/manifest.json" ] || refuse "$set_dir has no manifest.json: the backup is incomplete"

    # find_replicas: lists the nodes that follow this node, and those of its declared shard that do not respond.
    find_replicas() {
      awk -v node="$node" -v id="$(state_of "$node" 2)" -v shard="$shard" '
        FILENAME ~ /state$/ { primary[$1] = $4; next }
        $1 != node && ($1 in primary ? primary[$1] == id : $5 == shard) { print $1 }' "$work/state" "$work/layout" >"$work/replicas"
    }
    find_replicas
    scratch=
    hold() {
      missed=0
      while read -r replica; do
        on "$replica" config set cluster-replica-no-failover "$1" >/dev/null || {
          say "$replica: cluster-replica-no-failover $1 could not be set" >&2
          missed=1
        }
      done <"$work/replicas"
      return "$missed"
    }
    # Once the node is stopped, keep failover blocked even on an error: an empty replica that took over would wipe the data.
    release=no
    is_appending=yes
    at_exit() {
      [ "$is_appending" = yes ] || on "$node" config set appendonly yes >/dev/null || say "$node: appendonly could not be set again" >&2
      if [ "$release" = yes ]; then hold no || true; fi
      stop_helper
      [ -z "$scratch" ] || rm -rf "$scratch"
      rm -rf "$work"
    }
    trap at_exit EXIT
    run_id=none
    # run_id identifies the process whose files were swapped. While it is unchanged, the node has not restarted and has its old keys.
    begun() {
      data=$(on "$node" config get dir | sed -n 2p)
      [ -n "$data" ] || { echo "$node does not answer" >&2; return 1; }
    }
    finish() {
      say "failover is blocked until this succeeds; if it fails, run restore.sh --finish $node $set_dir"
      until_true "$node has not restarted with the snapshot" loaded
      [ "$(info "$node" replication role)" = master ] || fail "$node came back as a replica: another node has taken over; its old files are beside its data"
      # With --finish, the node may not have responded before. The subshell keeps `shard`.
      (look any) 2>/dev/null
      [ -n "$(state_of "$node" 2)" ] || fail "$node stopped answering"
      find_replicas
      say "shard $shard: $(on "$node" dbsize) keys"
      until_true 'the replicas have not copied the snapshot' copied
      release=yes
      rm -f "$data/restore.run"
      say "done: shard $shard"
    }
    loaded() {
      now=$(info "$node" server run_id) && [ -n "$now" ] && [ "$now" != "$run_id" ] && [ "$(info "$node" persistence loading)" = 0 ]
    }
    copied() {
      [ "$(info "$node" cluster cluster_state)" = ok ] || { echo "cluster_state of $node is not ok yet" >&2; return 1; }
      restored=$(on "$node" dbsize) || return 1
      while read -r replica; do
        if [ "$(info "$replica" replication master_link_status)" != up ] || [ "$(on "$replica" dbsize)" != "$restored" ]; then
          echo "$replica has not copied it yet" >&2
          return 1
        fi
      done <"$work/replicas"
    }
    if [ "$mode" = --finish ]; then
      until_true "$node does not answer" begun
      run_id=$(cat "$data/restore.run" 2>/dev/null) || refuse "nothing was begun in $data here, or it has already finished: run this where the data of $node is stored"
      [ "$(info "$node" server run_id)" != "$run_id" ] || refuse "$node still runs as before: it was not stopped, and holds its old keys. Start again: restore.sh --over $node $set_dir"
      would "wait until $node has loaded the snapshot and its replicas have copied it" 'allow failover again'
      finish
      exit 0
    fi

    # --- 2. Check the target node
    role=$(info "$node" replication role) || refuse "$node does not answer"
    [ "$role" = master ] || refuse "$node is a replica now; restore into the primary of its shard, or run failback.sh first"
    slots=$(state_of "$node" 5)
    [ "${slots:--}" != - ] || refuse "$node has no slots: run bootstrap.sh first. A new shard that waits for its slots needs no restore."
    if has_open_slots; then refuse 'slots are moving; finish that with reshard.sh (on Kubernetes, roll.sh)'; fi
    keys=$(on "$node" dbsize)
    [ "$keys" = 0 ] || [ "$mode" = --over ] || refuse "$node holds $keys keys; use --over to replace them"
    begun || refuse "$node does not say where its data is stored"
    [ -w "$data/." ] || refuse "$data cannot be written here: run this where the data of $node is stored"
    own_id=$(on "$node" cluster myid) || refuse "$node does not answer"
    [ "$(sed -n 's/^\([0-9a-f]*\) [^ ]* [^ ]*myself.*/\1/p' "$data/nodes.conf" 2>/dev/null)" = "$own_id" ] ||
      refuse "$data is not the directory of $node: run this where its data is stored"
    while read -r replica; do
      on "$replica" ping >/dev/null 2>&1 || refuse "$replica does not answer: it could take over, empty, when it comes back"
    done <"$work/replicas"

    # Check the snapshot before stopping the node, because it cannot restart with a file that it cannot load.
    if entry=$(grep -F "\"slots\": \"$slots\"" "$set_dir/manifest.json"); then
      verify_entry "$set_dir" "$entry"
      extracted_memory=$(say "$entry" | manifest_value memory)
    else
      say "the set has other shards than the cluster; collecting the keys of the slots $slots"
      scratch=$(TMPDIR=$data mktemp -d)
      extract_slots "$set_dir" "$slots" "$scratch"
      file=$scratch/extracted.rdb
    fi
    memory=$(info "$node" memory maxmemory)
    [ -n "$memory" ] || refuse "$node does not answer"
    if [ "$memory" != 0 ] && [ "${extracted_memory:-0}" -gt "$memory" ]; then
      refuse "these keys need about $((extracted_memory / 1048576 + 1)) MiB, and $node has $((memory / 1048576)) MiB. Raise \`memory\` or \`shards\` first."
    fi
    say "shard $shard: $(($(wc -c <"$file"))) bytes, into $node ($data)"
    would 'block failover' "move the files in $data aside, with their $keys keys, and install the snapshot" "stop $node, so that it starts with the snapshot"
    [ "$mode" != --check ] || exit 0

    # --- 3. Block failover
    release=yes
    hold yes || refuse 'cannot block failover on every replica; nothing was changed'

    # --- 4. Install the files before the node stops
    stamp=$(date -u +%Y%m%dT%H%M%SZ)
    run_id=$(info "$node" server run_id)
    # Without it, a stopped node could not be told from one that still runs.
    [ -n "$run_id" ] || refuse "$node does not answer; nothing was changed"
    printf '%s\n' "$run_id" >"$data/restore.run"
    # Use the snapshot as the base of the append-only file, because Redis then ignores dump.rdb.
    rm -rf "$data/appendonlydir.new"
    mkdir "$data/appendonlydir.new"
    cp "$file" "$data/appendonlydir.new/appendonly.aof.1.base.rdb"
    echo 'file appendonly.aof.1.base.rdb seq 1 type b' >"$data/appendonlydir.new/appendonly.aof.manifest"
    [ "$(id -u)" != 0 ] || chown -R --reference="$data" "$data/appendonlydir.new"
    # The running server must not write to the new directory. It would replace the manifest after a rewrite, and since Redis 8
    # also when it stops.
    is_appending=no
    on "$node" config set appendonly no >/dev/null || fail "$node does not close its append-only file; its files are as they were"
    [ ! -d "$data/appendonlydir" ] || mv "$data/appendonlydir" "$data/appendonlydir.$stamp"
    mv "$data/appendonlydir.new" "$data/appendonlydir"
    # In a container, this script ends with the node and cannot clean up later.
    [ -z "$scratch" ] || rm -rf "$scratch"
    sync
    release=no
    on "$node" shutdown nosave >"$work/said" 2>&1 || true
    if [ "$(info "$node" server run_id 2>/dev/null)" = "$run_id" ]; then
      mv "$data/appendonlydir" "$data/appendonlydir.new"
      [ ! -d "$data/appendonlydir.$stamp" ] || mv "$data/appendonlydir.$stamp" "$data/appendonlydir"
      rm -f "$data/restore.run"
      release=yes
      fail "$node does not stop ($(cat "$work/said")); its files are as they were"
    fi
    is_appending=yes
    say "$node is stopped; waiting for its supervisor, or you, to start it again"
    finish
    say "the previous files: $data/*.$stamp"
  backup.sh: |
    #!/bin/sh
    # Backs up the Redis Cluster sessions in east. Takes a snapshot of EVERY shard at the same time, because one node holds only
    # part of the keys (R-BK-09). Uses in-sync replicas if possible, and uploads one set. The manifest is uploaded
    # last, so a set without manifest.json is not a valid backup.
    #
    #   backup.sh   takes a backup now
    #   --dry-run   finds the nodes to read, checks the directories, says what it would do, and changes nothing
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

    [ $# -eq 0 ] || misused "unknown argument $1"

    # The declared layout: name host port bus shard rank first-slot last-slot zone. Rank 0 is the primary.
    layout() {
      printf '%s\n' 'redis-sessions-0 redis-sessions-0-0.redis-sessions-nodes.store.svc 6379 16379 0 0 0 5460 east-a'
      printf '%s\n' 'redis-sessions-1 redis-sessions-1-0.redis-sessions-nodes.store.svc 6379 16379 1 0 5461 10921 east-b'
      printf '%s\n' 'redis-sessions-2 redis-sessions-2-0.redis-sessions-nodes.store.svc 6379 16379 2 0 10922 16383 east-c'
      printf '%s\n' 'redis-sessions-3 redis-sessions-3-0.redis-sessions-nodes.store.svc 6379 16379 0 1 0 5460 east-b'
      printf '%s\n' 'redis-sessions-4 redis-sessions-4-0.redis-sessions-nodes.store.svc 6379 16379 1 1 5461 10921 east-c'
      printf '%s\n' 'redis-sessions-5 redis-sessions-5-0.redis-sessions-nodes.store.svc 6379 16379 2 1 10922 16383 east-a'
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

    # look all|any: asks every node for its id and its view; if one does not respond, `all` fails and `any` skips it.
    #   state: name id role primary-id slots ("-" for none) shard rank first-last
    #   views: asked-node id flags primary-id slots, a line for each node that each node knows
    look() {
      : >"$work/state"
      : >"$work/views"
      while read -r name host port _ shard rank first last zone; do
        if ! on "$name" cluster nodes >"$work/view"; then
          [ "$1" = any ] || return 1
          say "$name does not answer" >&2
          continue
        fi
        # A replica has no slots. Under Valkey, its line repeats the open slots of its primary.
        awk -v asked="$name" '
          { slots = "-" }
          $3 !~ /slave/ { for (i = 9; i <= NF; i++) slots = (i == 9 ? "" : slots ",") $i }
          { print asked, $1, $3, $4, slots }
        ' "$work/view" >"$work/lines"
        cat "$work/lines" >>"$work/views"
        own="$first-$last"
        if [ "$first" = "$last" ]; then own=$first; fi
        awk -v name="$name" -v place="$shard $rank $own" '$3 ~ /myself/ {
          print name, $2, ($3 ~ /slave/ ? "replica" : "primary"), $4, $5, place }' "$work/lines" >>"$work/state"
      done <"$work/layout"
    }

    # table: prints the current roles next to the declared ones.
    table() {
      printf '%-6s %-24s %-14s %-9s %-9s %s\n' shard node zone declared now 'address and slots'
      while read -r name host port _ shard rank _ _ zone; do
        case $rank in 0) declared=primary ;; -) declared=no ;; *) declared=replica ;; esac
        now=$(awk -v name="$name" '$1 == name { print $3 }' "$work/state")
        held=$(awk -v name="$name" '$1 == name && $5 != "-" { print " " $5 }' "$work/state")
        printf '%-6s %-24s %-14s %-9s %-9s %s\n' "$shard" "$name" "$zone" "$declared" "$now" "$host:$port$held"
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

    # discover all|any: like `look`, but first adds the undeclared nodes that respond to the layout. Such a node has the rank "-".
    # Its shard is that of the declared nodes that have the same primary, or else "-".
    discover() {
      cp "$work/declared" "$work/layout"
      look "$1" || return 1
      awk 'FILENAME ~ /state$/ { answered[$2] = 1; next }
        !($2 in answered) && $3 !~ /handshake|noaddr|fail(,|$)/ && !seen[$2]++ { print $1, $2 }
      ' "$work/state" "$work/views" >"$work/reported"
      while read -r reporter member_id; do add_member "$reporter" "$member_id"; done <"$work/reported"
      [ -n "$(departing)" ] || return 0

      look "$1" || return 1
      awk '{ group = ($3 == "primary" ? $2 : $4) }
        $7 != "-" { shard[group] = $6 }
        $7 == "-" && (group in shard) { $6 = shard[group] }
        { print }' "$work/state" >"$work/state.new"
      mv "$work/state.new" "$work/state"
      awk 'FNR == NR { shard[$1] = $6; next } $1 in shard { $5 = shard[$1] } { print }' "$work/state" "$work/layout" >"$work/layout.new"
      mv "$work/layout.new" "$work/layout"
    }

    # add_member REPORTER ID: adds a node that REPORTER knows. CLUSTER NODES gives its address as IP:PORT@BUS,HOSTNAME.
    add_member() {
      on "$1" cluster nodes | awk -v id="$2" '$1 == id {
        split($2, names, ",")
        split(names[1], ports, "@")
        match(ports[1], /:[0-9]+$/)
        print (names[2] != "" ? names[2] : substr(ports[1], 1, RSTART - 1)), substr(ports[1], RSTART + 1), ports[2]
      }' >"$work/address"
      read -r host port bus <"$work/address" || return 0
      if grep -Fq " $host $port " "$work/layout"; then return 0; fi
      member=$(member_name "$host" "$port")
      [ -z "$(field "$member" 1)" ] || return 0
      say "$member $host $port $bus - - - - -" >>"$work/layout"
      # Another node may have got this address since.
      [ "$(on "$member" cluster myid 2>/dev/null)" = "$2" ] || drop_row "$work/layout" "$member"
    }

    # state_of NAME COLUMN: prints one value from the last `look`.
    state_of() { awk -v name="$1" -v column="$2" '$1 == name { print $column }' "$work/state"; }

    # owner_of SHARD: prints the node that has the shard's slots, or that will get them.
    owner_of() {
      awk -v shard="$1" '$6 == shard && $5 != "-" { owner = $1 } $6 == shard && $7 == 0 { declared = $1 }
        END { print (owner != "" ? owner : declared) }' "$work/state"
    }

    # has_open_slots: succeeds if a slot is on its way to another node. Redis shows such a slot in brackets.
    has_open_slots() { awk '$5 ~ /\[/ { found = 1 } END { exit !found }' "$work/state"; }

    # each_slot: reads lists such as 0-99,512, and prints one slot on each line.
    each_slot() {
      tr , '\n' | awk -F- '/^[0-9]/ { for (slot = $1 + 0; slot <= $NF + 0; slot++) print slot }'
    }


    # spare_memory: prints the bytes that the host has available, or that the limit of the container or of the process leaves.
    # Unknown prints nothing.
    spare_memory() {
      {
        awk '$1 == "MemAvailable:" { printf "%.0f\n", $2 * 1024 }' /proc/meminfo || true
        awk '/^Max data size/ && $4 != "unlimited" { print $4 }' /proc/self/limits || true
        awk 'FNR == NR { limit = $1; next } $1 == "anon" && limit != "max" { printf "%.0f\n", limit - $2 }' \
          /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory.stat || true
        awk 'FNR == NR { limit = $1; next } $1 == "total_rss" { printf "%.0f\n", limit - $2 }' \
          /sys/fs/cgroup/memory/memory.limit_in_bytes /sys/fs/cgroup/memory/memory.stat || true
      } 2>/dev/null | sort -n | head -n 1
    }

    # saved_memory: prints the bytes that the server used when it wrote the snapshot that was checked last. Unknown prints nothing.
    saved_memory() { sed -n "s/.*used-mem = '\([0-9]*\)'.*/\1/p" "$work/checked" | sort -n | tail -n 1; }

    # check_within KIB PROGRAM FILE: the program loads each key whole. Without a limit of its own, the kernel would kill the
    # container, or a server beside it. A program that aborts writes no core file.
    # shellcheck disable=SC3045  # dash, bash and BusyBox have these options
    check_within() (
      ulimit -c 0
      [ -z "$1" ] || ulimit -d "$1"
      "$2" "$3" || exit 1
    )

    # lacked_memory KIB: whether that limit may have stopped the check. Redis 7 reports that like a damaged value.
    lacked_memory() {
      [ -n "$1" ] && ! grep -q -e 'RDB CRC error' -e 'Invalid object type' "$work/checked" || return 1
      # The allocator takes up to a third more than the data, and the program needs some memory to start.
      saved=$(saved_memory)
      [ $((${saved:-0} / 768 + 32768)) -gt "$1" ]
    }

    # snapshot FILE: succeeds if FILE is a complete snapshot; otherwise sets `why`. Status 2 means that the installed tools cannot
    # read it: they are older than the server, or are Redis tools and Valkey wrote it. A server of their version could not load it
    # either. A check that cannot run to its end says so, and stops no backup and no restore.
    snapshot() {
      why=
      : >"$work/checked"
      # Valkey snapshots begin with VALKEY (F-RD-22). All snapshots end with a marker and a checksum.
      case $(head -c 9 "$1" | tr -cd '[:alnum:]') in
      REDIS[0-9][0-9][0-9][0-9] | VALKEY[0-9][0-9][0-9]) ;;
      *) why='it does not begin like a snapshot' ;;
      esac
      [ "$(tail -c 9 "$1" | od -A n -t x1 -N 1 | tr -d ' ')" = ff ] || why=${why:-'its end is missing'}
      [ -z "$why" ] || return 1

      if ! check=$(command -v valkey-check-rdb || command -v redis-check-rdb); then
        echo "note: the keys in ${1##*/} were not checked, because redis-check-rdb is not installed" >&2
        return 0
      fi
      # Three quarters of the spare memory, in KiB.
      room=$(spare_memory | awk '{ printf "%.0f", ($1 > 0 ? $1 : 0) * 0.75 / 1024 + 1 }')
      if check_within "$room" "$check" "$1" >"$work/checked" 2>&1; then return 0; fi
      why="${check##*/}: $(grep -v '^\[info\]' "$work/checked" | tail -n 3)"
      if grep -q -e "Can't handle RDB format" -e 'Wrong signature' "$work/checked"; then return 2; fi
      lacked_memory "$room" || return 1
      echo "note: not all keys in ${1##*/} were checked, because the check has only $((room / 1024)) MiB here" >&2
    }

    taken=$(date -u +%Y%m%dT%H%M%SZ)
    set_dir="$work/$taken"
    mkdir "$set_dir"
    await_network

    # --- 1. Find the current owner of each shard
    # Skip nodes that are down, and include those that are no longer declared. Each slot must have exactly one owner.
    discover any
    if has_open_slots; then
      fail 'slots are moving: no backup. Repeat it afterwards. If the move was interrupted, run reshard.sh (on Kubernetes, roll.sh)'
    fi
    covered=$(cut -d ' ' -f 5 "$work/state" | each_slot | sort | uniq -u | wc -l)
    [ "$covered" -eq 16384 ] || fail "only $((covered)) of 16384 slots have exactly one owner that responds; run bootstrap.sh --plan"

    # Owners: shard name id slots. A shard that is not declared gets the next free number.
    awk -v free="$(awk '$6 == 0' "$work/declared" | wc -l)" '
      $5 != "-" { print ($6 == "-" || taken[$6]++ ? free++ : $6), $1, $2, $5 }' "$work/state" | sort -n >"$work/owners"

    # claims: prints the epoch and the slots of each owner. A slot that moves away and back raises an epoch.
    claims() {
      while read -r _ owner _; do
        on "$owner" cluster nodes | awk '$3 ~ /myself/ { printf "%s ", $7; for (i = 9; i <= NF; i++) printf "%s%s", $i, (i < NF ? "," : ""); print "" }'
      done <"$work/owners"
    }
    claims_before=$(claims)
    [ "$(say "$claims_before" | cut -d ' ' -f 2)" = "$(cut -d ' ' -f 4 "$work/owners")" ] || fail 'slots are moving: no backup'

    # has_reached REPLICA OFFSET: a replica that lags may lack the keys of a slot that has just arrived.
    has_reached() {
      [ "$(info "$1" replication master_link_status)" = up ] || return 1
      for _ in 1 2 3; do
        if [ "$(info "$1" replication slave_repl_offset)" -ge "$2" ]; then return 0; fi
        sleep 1
      done
      return 1
    }
    : >"$work/sources"
    while read -r shard owner id slots; do
      source=$owner
      offset=$(info "$owner" replication master_repl_offset)
      awk -v id="$id" '$4 == id { print $1 }' "$work/state" >"$work/replicas"
      while read -r replica; do
        if has_reached "$replica" "$offset"; then source=$replica; fi
      done <"$work/replicas"
      printf '%s %s %s\n' "$shard" "$source" "$slots" >>"$work/sources"
    done <"$work/owners"

    # require_version MINIMUM COMMAND...: fails if the program is missing, or the command prints a version below MINIMUM.
    # A wrapper that prints no version passes, because a doubt must stop no backup and no restore.
    require_version() (
      minimum=$1 found=none
      shift
      if command -v "$1" >/dev/null; then
        found=$("$@" 2>/dev/null </dev/null | awk -v minimum="$minimum" '
          !seen && match($0, /[0-9]+(\.[0-9]+)+/) { seen = substr($0, RSTART, RLENGTH) }
          END {
            split(seen, have, "."); split(minimum, want, ".")
            for (i = 1; i < 3 && have[i] + 0 == want[i] + 0; i++) continue
            if (have[i] + 0 < want[i] + 0) print seen
          }') || :
      fi
      [ -n "$found" ] || exit 0
      echo "${0##*/}: install $1 $minimum or later; found $found" >&2
      exit 1
    )

    if [ "$dry_run" = yes ]; then
      failed=0
      while read -r shard source slots; do say "would take a snapshot of shard $shard from $source"; done <"$work/sources"
      printf 'would write to %s at %s\n' far s3://store-backups-west/redis/store/east/sessions
      require_version 1.17 aws --version && require_version 1.1.1 openssl version || failed=$((failed + 1))
      [ "$failed" = 0 ] || fail "$failed of 1 destinations would fail"
    fi
    would 'delete the expired sets, except in a destination that is immutable'

    # --- 2. Snapshot all shards at once
    # while_growing SECONDS FILE COMMAND…: ends the program once FILE has not grown for that time, or when this script has ended.
    # A frozen server closes no connection, so a client would wait for ever, and a fixed limit would cut off a long transfer.
    while_growing() {
      growing_status=0
      sh -c '
        script=$1 patience=$2 file=$3 size= still=0
        shift 3
        while sleep 1 && kill -0 $$; do
          before=$size
          size=$(wc -c <"$file")
          if [ "$size" = "$before" ]; then still=$((still + 1)); else still=0; fi
          if [ "$still" -ge "$patience" ] || ! kill -0 "$script"; then kill -KILL $$; fi
        done >/dev/null 2>&1 &
        exec "$@"
      ' sh "$$" "$@" || growing_status=$?
      [ "$growing_status" != 137 ] || echo "$3 made no progress for ${1}s, or was killed" >&2
      return "$growing_status"
    }

    dump() {
      while_growing 900 "$set_dir/shard-$1.rdb" redis-cli -e -h "$(field "$2" 2)" -p "$(field "$2" 3)" --user operator --tls --cacert /run/secrets/tls/ca.crt --cert /run/secrets/tls/tls.crt --key /run/secrets/tls/tls.key --rdb "$set_dir/shard-$1.rdb" </dev/null >"$work/dump-$1" 2>&1 ||
        { cat "$work/dump-$1" >&2; return 1; }
    }
    pids=
    while read -r shard source slots; do
      say "shard $shard: snapshot of $source"
      dump "$shard" "$source" &
      pids="$pids $!"
    done <"$work/sources"
    for pid in $pids; do wait "$pid" || fail "a shard could not be read: no backup"; done
    # A key that moved between two snapshots may be in neither.
    [ "$(claims)" = "$claims_before" ] || fail 'slots moved, or a shard failed over, during the snapshots: no backup'

    {
      printf '{"cluster": "%s", "region": "%s", "taken": "%s", "shards": [' sessions east "$taken"
      comma=
      while read -r shard source slots; do
        file="$set_dir/shard-$shard.rdb"
        checked=0
        snapshot "$file" || checked=$?
        case $checked in
        0) ;;
        2) say "note: shard $shard: the installed tools cannot verify the snapshot: install those of the server's release. $why" >&2 ;;
        *) fail "shard $shard: not a snapshot: $why" ;;
        esac
        printf '%s\n  {"shard": %s, "slots": "%s", "node": "%s", "file": "shard-%s.rdb", "bytes": %s, "sha256": "%s"}' \
          "$comma" "$shard" "$slots" "$source" "$shard" "$(($(wc -c <"$file")))" "$(sha256sum "$file" | cut -d ' ' -f 1)"
        comma=,
      done <"$work/sources"
      printf '\n]}\n'
    } >"$work/manifest.json"

    # --- 3. Upload to every destination; one failure does not stop the others
    failed=0
    # Opt-in regions refuse the tokens of the global STS, which also fails with us-east-1.
    export AWS_STS_REGIONAL_ENDPOINTS=regional

    # The AWS CLI and the rclone of Debian 12 cannot ask the agent of EKS Pod Identity, but they can run a program that does. They
    # run it again when its answer expires. Keys and a web identity still come first.
    if [ -n "${AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE:-}" ] && [ -z "${AWS_CONFIG_FILE:-}" ] && command -v curl >/dev/null; then
      cat >"$work/pod-identity.sh" <<'END'
    set -eu
    answer=$(printf 'Authorization: %s\n' "$(cat "$AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE")" |
      curl --silent --show-error --fail --globoff --noproxy '*' --max-time 10 --retry 2 --header @- "$AWS_CONTAINER_CREDENTIALS_FULL_URI")
    printf '%s\n' "$answer" | sed '1s/^[{]/& "Version": 1,/; s/"Token"/"SessionToken"/'
    END
      printf '[default]\ncredential_process = sh %s\n' "$work/pod-identity.sh" >"$work/aws-config"
      export AWS_CONFIG_FILE="$work/aws-config"
    fi


    # far: an S3 bucket
    upload_1() (
      set -eu
      BACKUP_PASSPHRASE=$BACKUP_1_BACKUP_PASSPHRASE
      export BACKUP_PASSPHRASE
      to=far
      base=s3://store-backups-west/redis/store/east/sessions
      require_version 1.17 aws --version
      require_version 1.1.1 openssl version
      # The AWS CLI gives up by itself on a request that stands still for a minute.
      object() { aws s3 cp --no-progress --region eu-west-1 "$1" "$base/$2"; }
      while read -r shard rest; do
        file="$set_dir/shard-$shard.rdb"
        openssl enc -aes-256-cbc -pbkdf2 -iter 600000 -salt -pass env:BACKUP_PASSPHRASE -in "$file" -out "$work/encrypted"
        object "$work/encrypted" "$taken/shard-$shard.rdb.enc"
      done <"$work/sources"
      object "$work/manifest.json" "$taken/manifest.json"
      say "$to: $taken is complete"
      # Delete nothing: the store keeps objects immutable and expires them by its own rule.
    )
    # In `f || …` an error would not abort the function, and in the background it would outlive an interrupted script.
    set +e
    upload_1
    uploaded=$?
    set -e
    if [ "$uploaded" != 0 ]; then
      echo 'far: FAILED' >&2
      failed=$((failed + 1))
    fi
    [ "$failed" = 0 ] || fail "$failed of 1 destinations failed"
    say "done: $taken, 1 destinations"
---
# Allow only the services that need Redis, the other nodes, the jobs below and Prometheus. DNS is allowed namespace-wide.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: redis-sessions
  namespace: store
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: cache
      app.kubernetes.io/instance: redis-sessions
      app.kubernetes.io/name: redis
      app.kubernetes.io/part-of: store
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: cache
              app.kubernetes.io/instance: redis-sessions
              app.kubernetes.io/name: redis
              app.kubernetes.io/part-of: store
      ports:
        - protocol: TCP
          port: 6379
        - protocol: TCP
          port: 16379
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: job
              app.kubernetes.io/instance: redis-sessions
              app.kubernetes.io/name: redis
              app.kubernetes.io/part-of: store
      ports:
        - protocol: TCP
          port: 6379
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: cache
              app.kubernetes.io/instance: redis-sessions
              app.kubernetes.io/name: redis
              app.kubernetes.io/part-of: store
      ports:
        - protocol: TCP
          port: 6379
        - protocol: TCP
          port: 16379
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: redis-sessions-jobs
  namespace: store
  labels:
    app.kubernetes.io/component: job
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: job
      app.kubernetes.io/instance: redis-sessions
      app.kubernetes.io/name: redis
      app.kubernetes.io/part-of: store
  # No ingress rule, so all connections to a job are denied.
  policyTypes: [Ingress, Egress]
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: cache
              app.kubernetes.io/instance: redis-sessions
              app.kubernetes.io/name: redis
              app.kubernetes.io/part-of: store
      ports:
        - protocol: TCP
          port: 6379
    - to:
        - ipBlock:
            cidr: '0.0.0.0/0'
        - ipBlock:
            cidr: '::/0'
        - ipBlock:
            cidr: '10.0.0.0/8'
        - ipBlock:
            cidr: '172.16.0.0/12'
        - ipBlock:
            cidr: '192.168.0.0/16'
        - ipBlock:
            cidr: '100.64.0.0/10'
        - ipBlock:
            cidr: fc00::/7
      ports:
        - protocol: TCP
          port: 443
    - to:
        - ipBlock:
            cidr: '169.254.170.23/32'
        - ipBlock:
            cidr: fd00:ec2::23/128
      ports:
        - protocol: TCP
          port: 80
---
# One budget per shard allows one eviction in each, so that a whole zone can be drained at once. A single budget for all nodes
# would evict pods one by one and then block.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: redis-sessions-shard-0
  namespace: store
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
spec:
  maxUnavailable: 1
  # A broken pod must not block a node drain (R-K8-09).
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/component: cache
      app.kubernetes.io/instance: redis-sessions
      app.kubernetes.io/name: redis
      app.kubernetes.io/part-of: store
      hagen.dev/shard: '0'
---
# One budget per shard allows one eviction in each, so that a whole zone can be drained at once. A single budget for all nodes
# would evict pods one by one and then block.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: redis-sessions-shard-1
  namespace: store
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
spec:
  maxUnavailable: 1
  # A broken pod must not block a node drain (R-K8-09).
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/component: cache
      app.kubernetes.io/instance: redis-sessions
      app.kubernetes.io/name: redis
      app.kubernetes.io/part-of: store
      hagen.dev/shard: '1'
---
# One budget per shard allows one eviction in each, so that a whole zone can be drained at once. A single budget for all nodes
# would evict pods one by one and then block.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: redis-sessions-shard-2
  namespace: store
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
spec:
  maxUnavailable: 1
  # A broken pod must not block a node drain (R-K8-09).
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/component: cache
      app.kubernetes.io/instance: redis-sessions
      app.kubernetes.io/name: redis
      app.kubernetes.io/part-of: store
      hagen.dev/shard: '2'
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: redis-sessions-0
  namespace: store
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
    hagen.dev/node: redis-sessions-0
    hagen.dev/region: east
    hagen.dev/shard: '0'
    topology.kubernetes.io/zone: east-a
  annotations:
    hagen.dev/epoch: '0'
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
    hagen.dev/rendered-digest: '47c7d49649'
data:
  redis.conf: |
    # redis-sessions-0, primary of shard 0 of sessions, zone east-a. Written by hagen: change the blueprint, not this file.
    # Redis allows no comment after a value (R-RD-02), and no replicaof in cluster mode: bootstrap.sh sets the roles (R-RD-01).

    # --- network
    # A pod's address changes at every restart. The NetworkPolicy controls who may connect.
    bind * -::*
    # TLS only, for clients, replication and the cluster bus.
    port 0
    tls-port 6379
    tls-cert-file /run/secrets/tls/tls.crt
    tls-key-file /run/secrets/tls/tls.key
    tls-ca-cert-file /run/secrets/tls/ca.crt
    tls-replication yes
    tls-cluster yes
    tls-auth-clients optional
    protected-mode yes
    tcp-backlog 511
    # Detect a client on a dead host after a minute. Keep idle clients connected.
    tcp-keepalive 60
    timeout 0
    maxclients 10000
    daemonize no

    # --- cluster
    cluster-enabled yes
    # This file in `dir` holds the node's identity. Without it, the node returns as an unknown node.
    cluster-config-file nodes.conf
    # A node counts as failed after this many milliseconds without a response. Keep it equal on all nodes (R-RD-11, R-RD-24).
    cluster-node-timeout 5000
    cluster-port 16379
    # Clients are redirected to this name, which survives address changes (R-RD-17); the address is announced at the start.
    cluster-announce-hostname redis-sessions-0-0.redis-sessions-nodes.store.svc
    cluster-preferred-endpoint-type hostname
    cluster-announce-tls-port 6379
    cluster-announce-bus-port 16379
    # One lost shard stops that shard only; clients get CLUSTERDOWN for its slots (F-RD-11, R-RD-12).
    cluster-require-full-coverage no
    # Replicas stay where they are declared: a migrated one could end up in the zone of its new primary (X-RD-5).
    cluster-allow-replica-migration no
    # A replica takes over unless its data is older than the RPO of 1m. In that case, you must decide (F-RD-08, R-RD-16).
    cluster-replica-validity-factor 12

    # --- replication
    # The user that logs in to the primary. Its password is in the file included at the end.
    masteruser replica
    replica-announce-ip redis-sessions-0-0.redis-sessions-nodes.store.svc
    replica-announce-port 6379
    replica-read-only yes
    repl-diskless-sync yes
    repl-diskless-sync-delay 1
    # Old data is kept until the new copy is complete on disk.
    repl-diskless-load disabled
    # In bytes: how much a replica can miss without a full resync, and when a lagging replica is disconnected.
    repl-backlog-size 268435456
    repl-backlog-ttl 3600
    client-output-buffer-limit replica 1073741824 536870912 60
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
    # Do not acknowledge writes that cannot be saved to disk.
    stop-writes-on-bgsave-error yes
    rdbcompression yes
    rdbchecksum yes

    # --- memory
    # Bytes of data. The container limit is higher, for copy-on-write during a fork (R-RD-15).
    maxmemory 4294967296
    # `use: sessions` (R-RD-08).
    maxmemory-policy noeviction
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
---
# Declared primary of shard 0, zone east-a.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis-sessions-0
  namespace: store
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
    hagen.dev/node: redis-sessions-0
    hagen.dev/region: east
    hagen.dev/shard: '0'
    topology.kubernetes.io/zone: east-a
  annotations:
    hagen.dev/epoch: '0'
    # To protect the data, stop GitOps tools from deleting this when it leaves the repository or its application is deleted.
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    # Shows roll.sh whether the API server has accepted this version of the StatefulSet.
    hagen.dev/rendered-digest: '47c7d49649'
spec:
  replicas: 1
  serviceName: redis-sessions-nodes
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
      app.kubernetes.io/instance: redis-sessions
      app.kubernetes.io/name: redis
      app.kubernetes.io/part-of: store
      hagen.dev/node: redis-sessions-0
  template:
    metadata:
      labels:
        app.kubernetes.io/component: cache
        app.kubernetes.io/instance: redis-sessions
        app.kubernetes.io/managed-by: hagen
        app.kubernetes.io/name: redis
        app.kubernetes.io/part-of: store
        hagen.dev/node: redis-sessions-0
        hagen.dev/region: east
        hagen.dev/shard: '0'
        topology.kubernetes.io/zone: east-a
      annotations:
        # A configuration change creates a new revision, so that roll.sh finds the outdated pods.
        hagen.dev/configuration: '20a68b3dd7'
    spec:
      automountServiceAccountToken: false
      # Variables such as REDIS_PORT for every Service would reach redis_exporter.
      enableServiceLinks: false
      # Time for the handover to a replica and the last write to disk.
      terminationGracePeriodSeconds: 141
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
                      - east-a
        podAntiAffinity:
          # Never put two copies of a shard on one host. Separate the other nodes too, if there is capacity.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/component: cache
                  app.kubernetes.io/instance: redis-sessions
                  app.kubernetes.io/name: redis
                  app.kubernetes.io/part-of: store
                  hagen.dev/shard: '0'
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: cache
                    app.kubernetes.io/instance: redis-sessions
                    app.kubernetes.io/name: redis
                    app.kubernetes.io/part-of: store
      containers:
        - name: redis
          image: registry.example.com/store/redis:7.2.5@sha256:3785e6797e78aa127b112ac20550dd4861633fc24203bbad7253cd79c6c0e284
          imagePullPolicy: IfNotPresent
          command: [sh, /scripts/start.sh]
          env:
            # Announced at every start: a restarted pod has another address (R-RD-17).
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
          ports:
            - name: redis
              containerPort: 6379
              protocol: TCP
            - name: bus
              containerPort: 16379
              protocol: TCP
          resources:
            requests:
              cpu: '500m'
              memory: '6827Mi'
            limits:
              # maxmemory 4Gi / 0.6: headroom for copy-on-write during a fork (R-RD-15)
              memory: '6827Mi'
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
                command: [sh, /scripts/handover.sh]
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
      # `run` is in memory, because it holds the replication password.
      volumes:
        - name: configuration
          configMap:
            name: redis-sessions-0
        - name: scripts
          configMap:
            name: redis-sessions-scripts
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
                  name: redis-sessions
                  items:
                    - key: users.acl
                      path: users.acl
                    - key: replica-password
                      path: replica-password
                    - key: operator-password
                      path: operator-password
        - name: certificates
          secret:
            secretName: redis-sessions-tls
            defaultMode: 288
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/component: cache
          app.kubernetes.io/instance: redis-sessions
          app.kubernetes.io/name: redis
          app.kubernetes.io/part-of: store
          hagen.dev/node: redis-sessions-0
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: fast
        resources:
          requests:
            storage: '20Gi'
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: redis-sessions-1
  namespace: store
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
    hagen.dev/node: redis-sessions-1
    hagen.dev/region: east
    hagen.dev/shard: '1'
    topology.kubernetes.io/zone: east-b
  annotations:
    hagen.dev/epoch: '0'
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
    hagen.dev/rendered-digest: a08e067775
data:
  redis.conf: |
    # redis-sessions-1, primary of shard 1 of sessions, zone east-b. Written by hagen: change the blueprint, not this file.
    # Redis allows no comment after a value (R-RD-02), and no replicaof in cluster mode: bootstrap.sh sets the roles (R-RD-01).

    # --- network
    # A pod's address changes at every restart. The NetworkPolicy controls who may connect.
    bind * -::*
    # TLS only, for clients, replication and the cluster bus.
    port 0
    tls-port 6379
    tls-cert-file /run/secrets/tls/tls.crt
    tls-key-file /run/secrets/tls/tls.key
    tls-ca-cert-file /run/secrets/tls/ca.crt
    tls-replication yes
    tls-cluster yes
    tls-auth-clients optional
    protected-mode yes
    tcp-backlog 511
    # Detect a client on a dead host after a minute. Keep idle clients connected.
    tcp-keepalive 60
    timeout 0
    maxclients 10000
    daemonize no

    # --- cluster
    cluster-enabled yes
    # This file in `dir` holds the node's identity. Without it, the node returns as an unknown node.
    cluster-config-file nodes.conf
    # A node counts as failed after this many milliseconds without a response. Keep it equal on all nodes (R-RD-11, R-RD-24).
    cluster-node-timeout 5000
    cluster-port 16379
    # Clients are redirected to this name, which survives address changes (R-RD-17); the address is announced at the start.
    cluster-announce-hostname redis-sessions-1-0.redis-sessions-nodes.store.svc
    cluster-preferred-endpoint-type hostname
    cluster-announce-tls-port 6379
    cluster-announce-bus-port 16379
    # One lost shard stops that shard only; clients get CLUSTERDOWN for its slots (F-RD-11, R-RD-12).
    cluster-require-full-coverage no
    # Replicas stay where they are declared: a migrated one could end up in the zone of its new primary (X-RD-5).
    cluster-allow-replica-migration no
    # A replica takes over unless its data is older than the RPO of 1m. In that case, you must decide (F-RD-08, R-RD-16).
    cluster-replica-validity-factor 12

    # --- replication
    # The user that logs in to the primary. Its password is in the file included at the end.
    masteruser replica
    replica-announce-ip redis-sessions-1-0.redis-sessions-nodes.store.svc
    replica-announce-port 6379
    replica-read-only yes
    repl-diskless-sync yes
    repl-diskless-sync-delay 1
    # Old data is kept until the new copy is complete on disk.
    repl-diskless-load disabled
    # In bytes: how much a replica can miss without a full resync, and when a lagging replica is disconnected.
    repl-backlog-size 268435456
    repl-backlog-ttl 3600
    client-output-buffer-limit replica 1073741824 536870912 60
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
    # Do not acknowledge writes that cannot be saved to disk.
    stop-writes-on-bgsave-error yes
    rdbcompression yes
    rdbchecksum yes

    # --- memory
    # Bytes of data. The container limit is higher, for copy-on-write during a fork (R-RD-15).
    maxmemory 4294967296
    # `use: sessions` (R-RD-08).
    maxmemory-policy noeviction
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
---
# Declared primary of shard 1, zone east-b.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis-sessions-1
  namespace: store
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
    hagen.dev/node: redis-sessions-1
    hagen.dev/region: east
    hagen.dev/shard: '1'
    topology.kubernetes.io/zone: east-b
  annotations:
    hagen.dev/epoch: '0'
    # To protect the data, stop GitOps tools from deleting this when it leaves the repository or its application is deleted.
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    # Shows roll.sh whether the API server has accepted this version of the StatefulSet.
    hagen.dev/rendered-digest: a08e067775
spec:
  replicas: 1
  serviceName: redis-sessions-nodes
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
      app.kubernetes.io/instance: redis-sessions
      app.kubernetes.io/name: redis
      app.kubernetes.io/part-of: store
      hagen.dev/node: redis-sessions-1
  template:
    metadata:
      labels:
        app.kubernetes.io/component: cache
        app.kubernetes.io/instance: redis-sessions
        app.kubernetes.io/managed-by: hagen
        app.kubernetes.io/name: redis
        app.kubernetes.io/part-of: store
        hagen.dev/node: redis-sessions-1
        hagen.dev/region: east
        hagen.dev/shard: '1'
        topology.kubernetes.io/zone: east-b
      annotations:
        # A configuration change creates a new revision, so that roll.sh finds the outdated pods.
        hagen.dev/configuration: '667bfcd95d'
    spec:
      automountServiceAccountToken: false
      # Variables such as REDIS_PORT for every Service would reach redis_exporter.
      enableServiceLinks: false
      # Time for the handover to a replica and the last write to disk.
      terminationGracePeriodSeconds: 141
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
                      - east-b
        podAntiAffinity:
          # Never put two copies of a shard on one host. Separate the other nodes too, if there is capacity.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/component: cache
                  app.kubernetes.io/instance: redis-sessions
                  app.kubernetes.io/name: redis
                  app.kubernetes.io/part-of: store
                  hagen.dev/shard: '1'
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: cache
                    app.kubernetes.io/instance: redis-sessions
                    app.kubernetes.io/name: redis
                    app.kubernetes.io/part-of: store
      containers:
        - name: redis
          image: registry.example.com/store/redis:7.2.5@sha256:3785e6797e78aa127b112ac20550dd4861633fc24203bbad7253cd79c6c0e284
          imagePullPolicy: IfNotPresent
          command: [sh, /scripts/start.sh]
          env:
            # Announced at every start: a restarted pod has another address (R-RD-17).
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
          ports:
            - name: redis
              containerPort: 6379
              protocol: TCP
            - name: bus
              containerPort: 16379
              protocol: TCP
          resources:
            requests:
              cpu: '500m'
              memory: '6827Mi'
            limits:
              # maxmemory 4Gi / 0.6: headroom for copy-on-write during a fork (R-RD-15)
              memory: '6827Mi'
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
                command: [sh, /scripts/handover.sh]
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
      # `run` is in memory, because it holds the replication password.
      volumes:
        - name: configuration
          configMap:
            name: redis-sessions-1
        - name: scripts
          configMap:
            name: redis-sessions-scripts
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
                  name: redis-sessions
                  items:
                    - key: users.acl
                      path: users.acl
                    - key: replica-password
                      path: replica-password
                    - key: operator-password
                      path: operator-password
        - name: certificates
          secret:
            secretName: redis-sessions-tls
            defaultMode: 288
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/component: cache
          app.kubernetes.io/instance: redis-sessions
          app.kubernetes.io/name: redis
          app.kubernetes.io/part-of: store
          hagen.dev/node: redis-sessions-1
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: fast
        resources:
          requests:
            storage: '20Gi'
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: redis-sessions-2
  namespace: store
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
    hagen.dev/node: redis-sessions-2
    hagen.dev/region: east
    hagen.dev/shard: '2'
    topology.kubernetes.io/zone: east-c
  annotations:
    hagen.dev/epoch: '0'
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
    hagen.dev/rendered-digest: '4bc9e9d72f'
data:
  redis.conf: |
    # redis-sessions-2, primary of shard 2 of sessions, zone east-c. Written by hagen: change the blueprint, not this file.
    # Redis allows no comment after a value (R-RD-02), and no replicaof in cluster mode: bootstrap.sh sets the roles (R-RD-01).

    # --- network
    # A pod's address changes at every restart. The NetworkPolicy controls who may connect.
    bind * -::*
    # TLS only, for clients, replication and the cluster bus.
    port 0
    tls-port 6379
    tls-cert-file /run/secrets/tls/tls.crt
    tls-key-file /run/secrets/tls/tls.key
    tls-ca-cert-file /run/secrets/tls/ca.crt
    tls-replication yes
    tls-cluster yes
    tls-auth-clients optional
    protected-mode yes
    tcp-backlog 511
    # Detect a client on a dead host after a minute. Keep idle clients connected.
    tcp-keepalive 60
    timeout 0
    maxclients 10000
    daemonize no

    # --- cluster
    cluster-enabled yes
    # This file in `dir` holds the node's identity. Without it, the node returns as an unknown node.
    cluster-config-file nodes.conf
    # A node counts as failed after this many milliseconds without a response. Keep it equal on all nodes (R-RD-11, R-RD-24).
    cluster-node-timeout 5000
    cluster-port 16379
    # Clients are redirected to this name, which survives address changes (R-RD-17); the address is announced at the start.
    cluster-announce-hostname redis-sessions-2-0.redis-sessions-nodes.store.svc
    cluster-preferred-endpoint-type hostname
    cluster-announce-tls-port 6379
    cluster-announce-bus-port 16379
    # One lost shard stops that shard only; clients get CLUSTERDOWN for its slots (F-RD-11, R-RD-12).
    cluster-require-full-coverage no
    # Replicas stay where they are declared: a migrated one could end up in the zone of its new primary (X-RD-5).
    cluster-allow-replica-migration no
    # A replica takes over unless its data is older than the RPO of 1m. In that case, you must decide (F-RD-08, R-RD-16).
    cluster-replica-validity-factor 12

    # --- replication
    # The user that logs in to the primary. Its password is in the file included at the end.
    masteruser replica
    replica-announce-ip redis-sessions-2-0.redis-sessions-nodes.store.svc
    replica-announce-port 6379
    replica-read-only yes
    repl-diskless-sync yes
    repl-diskless-sync-delay 1
    # Old data is kept until the new copy is complete on disk.
    repl-diskless-load disabled
    # In bytes: how much a replica can miss without a full resync, and when a lagging replica is disconnected.
    repl-backlog-size 268435456
    repl-backlog-ttl 3600
    client-output-buffer-limit replica 1073741824 536870912 60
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
    # Do not acknowledge writes that cannot be saved to disk.
    stop-writes-on-bgsave-error yes
    rdbcompression yes
    rdbchecksum yes

    # --- memory
    # Bytes of data. The container limit is higher, for copy-on-write during a fork (R-RD-15).
    maxmemory 4294967296
    # `use: sessions` (R-RD-08).
    maxmemory-policy noeviction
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
---
# Declared primary of shard 2, zone east-c.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis-sessions-2
  namespace: store
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
    hagen.dev/node: redis-sessions-2
    hagen.dev/region: east
    hagen.dev/shard: '2'
    topology.kubernetes.io/zone: east-c
  annotations:
    hagen.dev/epoch: '0'
    # To protect the data, stop GitOps tools from deleting this when it leaves the repository or its application is deleted.
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    # Shows roll.sh whether the API server has accepted this version of the StatefulSet.
    hagen.dev/rendered-digest: '4bc9e9d72f'
spec:
  replicas: 1
  serviceName: redis-sessions-nodes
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
      app.kubernetes.io/instance: redis-sessions
      app.kubernetes.io/name: redis
      app.kubernetes.io/part-of: store
      hagen.dev/node: redis-sessions-2
  template:
    metadata:
      labels:
        app.kubernetes.io/component: cache
        app.kubernetes.io/instance: redis-sessions
        app.kubernetes.io/managed-by: hagen
        app.kubernetes.io/name: redis
        app.kubernetes.io/part-of: store
        hagen.dev/node: redis-sessions-2
        hagen.dev/region: east
        hagen.dev/shard: '2'
        topology.kubernetes.io/zone: east-c
      annotations:
        # A configuration change creates a new revision, so that roll.sh finds the outdated pods.
        hagen.dev/configuration: '238ece3bb4'
    spec:
      automountServiceAccountToken: false
      # Variables such as REDIS_PORT for every Service would reach redis_exporter.
      enableServiceLinks: false
      # Time for the handover to a replica and the last write to disk.
      terminationGracePeriodSeconds: 141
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
                      - east-c
        podAntiAffinity:
          # Never put two copies of a shard on one host. Separate the other nodes too, if there is capacity.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/component: cache
                  app.kubernetes.io/instance: redis-sessions
                  app.kubernetes.io/name: redis
                  app.kubernetes.io/part-of: store
                  hagen.dev/shard: '2'
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: cache
                    app.kubernetes.io/instance: redis-sessions
                    app.kubernetes.io/name: redis
                    app.kubernetes.io/part-of: store
      containers:
        - name: redis
          image: registry.example.com/store/redis:7.2.5@sha256:3785e6797e78aa127b112ac20550dd4861633fc24203bbad7253cd79c6c0e284
          imagePullPolicy: IfNotPresent
          command: [sh, /scripts/start.sh]
          env:
            # Announced at every start: a restarted pod has another address (R-RD-17).
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
          ports:
            - name: redis
              containerPort: 6379
              protocol: TCP
            - name: bus
              containerPort: 16379
              protocol: TCP
          resources:
            requests:
              cpu: '500m'
              memory: '6827Mi'
            limits:
              # maxmemory 4Gi / 0.6: headroom for copy-on-write during a fork (R-RD-15)
              memory: '6827Mi'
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
                command: [sh, /scripts/handover.sh]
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
      # `run` is in memory, because it holds the replication password.
      volumes:
        - name: configuration
          configMap:
            name: redis-sessions-2
        - name: scripts
          configMap:
            name: redis-sessions-scripts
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
                  name: redis-sessions
                  items:
                    - key: users.acl
                      path: users.acl
                    - key: replica-password
                      path: replica-password
                    - key: operator-password
                      path: operator-password
        - name: certificates
          secret:
            secretName: redis-sessions-tls
            defaultMode: 288
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/component: cache
          app.kubernetes.io/instance: redis-sessions
          app.kubernetes.io/name: redis
          app.kubernetes.io/part-of: store
          hagen.dev/node: redis-sessions-2
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: fast
        resources:
          requests:
            storage: '20Gi'
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: redis-sessions-3
  namespace: store
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
    hagen.dev/node: redis-sessions-3
    hagen.dev/region: east
    hagen.dev/shard: '0'
    topology.kubernetes.io/zone: east-b
  annotations:
    hagen.dev/epoch: '0'
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
    hagen.dev/rendered-digest: ea3680a660
data:
  redis.conf: |
    # redis-sessions-3, replica of shard 0 of sessions, zone east-b. Written by hagen: change the blueprint, not this file.
    # Redis allows no comment after a value (R-RD-02), and no replicaof in cluster mode: bootstrap.sh sets the roles (R-RD-01).

    # --- network
    # A pod's address changes at every restart. The NetworkPolicy controls who may connect.
    bind * -::*
    # TLS only, for clients, replication and the cluster bus.
    port 0
    tls-port 6379
    tls-cert-file /run/secrets/tls/tls.crt
    tls-key-file /run/secrets/tls/tls.key
    tls-ca-cert-file /run/secrets/tls/ca.crt
    tls-replication yes
    tls-cluster yes
    tls-auth-clients optional
    protected-mode yes
    tcp-backlog 511
    # Detect a client on a dead host after a minute. Keep idle clients connected.
    tcp-keepalive 60
    timeout 0
    maxclients 10000
    daemonize no

    # --- cluster
    cluster-enabled yes
    # This file in `dir` holds the node's identity. Without it, the node returns as an unknown node.
    cluster-config-file nodes.conf
    # A node counts as failed after this many milliseconds without a response. Keep it equal on all nodes (R-RD-11, R-RD-24).
    cluster-node-timeout 5000
    cluster-port 16379
    # Clients are redirected to this name, which survives address changes (R-RD-17); the address is announced at the start.
    cluster-announce-hostname redis-sessions-3-0.redis-sessions-nodes.store.svc
    cluster-preferred-endpoint-type hostname
    cluster-announce-tls-port 6379
    cluster-announce-bus-port 16379
    # One lost shard stops that shard only; clients get CLUSTERDOWN for its slots (F-RD-11, R-RD-12).
    cluster-require-full-coverage no
    # Replicas stay where they are declared: a migrated one could end up in the zone of its new primary (X-RD-5).
    cluster-allow-replica-migration no
    # A replica takes over unless its data is older than the RPO of 1m. In that case, you must decide (F-RD-08, R-RD-16).
    cluster-replica-validity-factor 12

    # --- replication
    # The user that logs in to the primary. Its password is in the file included at the end.
    masteruser replica
    replica-announce-ip redis-sessions-3-0.redis-sessions-nodes.store.svc
    replica-announce-port 6379
    replica-read-only yes
    repl-diskless-sync yes
    repl-diskless-sync-delay 1
    # Old data is kept until the new copy is complete on disk.
    repl-diskless-load disabled
    # In bytes: how much a replica can miss without a full resync, and when a lagging replica is disconnected.
    repl-backlog-size 268435456
    repl-backlog-ttl 3600
    client-output-buffer-limit replica 1073741824 536870912 60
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
    # Do not acknowledge writes that cannot be saved to disk.
    stop-writes-on-bgsave-error yes
    rdbcompression yes
    rdbchecksum yes

    # --- memory
    # Bytes of data. The container limit is higher, for copy-on-write during a fork (R-RD-15).
    maxmemory 4294967296
    # `use: sessions` (R-RD-08).
    maxmemory-policy noeviction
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
---
# Declared replica of shard 0, zone east-b.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis-sessions-3
  namespace: store
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
    hagen.dev/node: redis-sessions-3
    hagen.dev/region: east
    hagen.dev/shard: '0'
    topology.kubernetes.io/zone: east-b
  annotations:
    hagen.dev/epoch: '0'
    # To protect the data, stop GitOps tools from deleting this when it leaves the repository or its application is deleted.
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    # Shows roll.sh whether the API server has accepted this version of the StatefulSet.
    hagen.dev/rendered-digest: ea3680a660
spec:
  replicas: 1
  serviceName: redis-sessions-nodes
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
      app.kubernetes.io/instance: redis-sessions
      app.kubernetes.io/name: redis
      app.kubernetes.io/part-of: store
      hagen.dev/node: redis-sessions-3
  template:
    metadata:
      labels:
        app.kubernetes.io/component: cache
        app.kubernetes.io/instance: redis-sessions
        app.kubernetes.io/managed-by: hagen
        app.kubernetes.io/name: redis
        app.kubernetes.io/part-of: store
        hagen.dev/node: redis-sessions-3
        hagen.dev/region: east
        hagen.dev/shard: '0'
        topology.kubernetes.io/zone: east-b
      annotations:
        # A configuration change creates a new revision, so that roll.sh finds the outdated pods.
        hagen.dev/configuration: a57b75fb0b
    spec:
      automountServiceAccountToken: false
      # Variables such as REDIS_PORT for every Service would reach redis_exporter.
      enableServiceLinks: false
      # Time for the handover to a replica and the last write to disk.
      terminationGracePeriodSeconds: 141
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
                      - east-b
        podAntiAffinity:
          # Never put two copies of a shard on one host. Separate the other nodes too, if there is capacity.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/component: cache
                  app.kubernetes.io/instance: redis-sessions
                  app.kubernetes.io/name: redis
                  app.kubernetes.io/part-of: store
                  hagen.dev/shard: '0'
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: cache
                    app.kubernetes.io/instance: redis-sessions
                    app.kubernetes.io/name: redis
                    app.kubernetes.io/part-of: store
      containers:
        - name: redis
          image: registry.example.com/store/redis:7.2.5@sha256:3785e6797e78aa127b112ac20550dd4861633fc24203bbad7253cd79c6c0e284
          imagePullPolicy: IfNotPresent
          command: [sh, /scripts/start.sh]
          env:
            # Announced at every start: a restarted pod has another address (R-RD-17).
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
          ports:
            - name: redis
              containerPort: 6379
              protocol: TCP
            - name: bus
              containerPort: 16379
              protocol: TCP
          resources:
            requests:
              cpu: '500m'
              memory: '6827Mi'
            limits:
              # maxmemory 4Gi / 0.6: headroom for copy-on-write during a fork (R-RD-15)
              memory: '6827Mi'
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
                command: [sh, /scripts/handover.sh]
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
      # `run` is in memory, because it holds the replication password.
      volumes:
        - name: configuration
          configMap:
            name: redis-sessions-3
        - name: scripts
          configMap:
            name: redis-sessions-scripts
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
                  name: redis-sessions
                  items:
                    - key: users.acl
                      path: users.acl
                    - key: replica-password
                      path: replica-password
                    - key: operator-password
                      path: operator-password
        - name: certificates
          secret:
            secretName: redis-sessions-tls
            defaultMode: 288
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/component: cache
          app.kubernetes.io/instance: redis-sessions
          app.kubernetes.io/name: redis
          app.kubernetes.io/part-of: store
          hagen.dev/node: redis-sessions-3
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: fast
        resources:
          requests:
            storage: '20Gi'
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: redis-sessions-4
  namespace: store
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
    hagen.dev/node: redis-sessions-4
    hagen.dev/region: east
    hagen.dev/shard: '1'
    topology.kubernetes.io/zone: east-c
  annotations:
    hagen.dev/epoch: '0'
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
    hagen.dev/rendered-digest: fe986a96b3
data:
  redis.conf: |
    # redis-sessions-4, replica of shard 1 of sessions, zone east-c. Written by hagen: change the blueprint, not this file.
    # Redis allows no comment after a value (R-RD-02), and no replicaof in cluster mode: bootstrap.sh sets the roles (R-RD-01).

    # --- network
    # A pod's address changes at every restart. The NetworkPolicy controls who may connect.
    bind * -::*
    # TLS only, for clients, replication and the cluster bus.
    port 0
    tls-port 6379
    tls-cert-file /run/secrets/tls/tls.crt
    tls-key-file /run/secrets/tls/tls.key
    tls-ca-cert-file /run/secrets/tls/ca.crt
    tls-replication yes
    tls-cluster yes
    tls-auth-clients optional
    protected-mode yes
    tcp-backlog 511
    # Detect a client on a dead host after a minute. Keep idle clients connected.
    tcp-keepalive 60
    timeout 0
    maxclients 10000
    daemonize no

    # --- cluster
    cluster-enabled yes
    # This file in `dir` holds the node's identity. Without it, the node returns as an unknown node.
    cluster-config-file nodes.conf
    # A node counts as failed after this many milliseconds without a response. Keep it equal on all nodes (R-RD-11, R-RD-24).
    cluster-node-timeout 5000
    cluster-port 16379
    # Clients are redirected to this name, which survives address changes (R-RD-17); the address is announced at the start.
    cluster-announce-hostname redis-sessions-4-0.redis-sessions-nodes.store.svc
    cluster-preferred-endpoint-type hostname
    cluster-announce-tls-port 6379
    cluster-announce-bus-port 16379
    # One lost shard stops that shard only; clients get CLUSTERDOWN for its slots (F-RD-11, R-RD-12).
    cluster-require-full-coverage no
    # Replicas stay where they are declared: a migrated one could end up in the zone of its new primary (X-RD-5).
    cluster-allow-replica-migration no
    # A replica takes over unless its data is older than the RPO of 1m. In that case, you must decide (F-RD-08, R-RD-16).
    cluster-replica-validity-factor 12

    # --- replication
    # The user that logs in to the primary. Its password is in the file included at the end.
    masteruser replica
    replica-announce-ip redis-sessions-4-0.redis-sessions-nodes.store.svc
    replica-announce-port 6379
    replica-read-only yes
    repl-diskless-sync yes
    repl-diskless-sync-delay 1
    # Old data is kept until the new copy is complete on disk.
    repl-diskless-load disabled
    # In bytes: how much a replica can miss without a full resync, and when a lagging replica is disconnected.
    repl-backlog-size 268435456
    repl-backlog-ttl 3600
    client-output-buffer-limit replica 1073741824 536870912 60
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
    # Do not acknowledge writes that cannot be saved to disk.
    stop-writes-on-bgsave-error yes
    rdbcompression yes
    rdbchecksum yes

    # --- memory
    # Bytes of data. The container limit is higher, for copy-on-write during a fork (R-RD-15).
    maxmemory 4294967296
    # `use: sessions` (R-RD-08).
    maxmemory-policy noeviction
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
---
# Declared replica of shard 1, zone east-c.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis-sessions-4
  namespace: store
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
    hagen.dev/node: redis-sessions-4
    hagen.dev/region: east
    hagen.dev/shard: '1'
    topology.kubernetes.io/zone: east-c
  annotations:
    hagen.dev/epoch: '0'
    # To protect the data, stop GitOps tools from deleting this when it leaves the repository or its application is deleted.
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    # Shows roll.sh whether the API server has accepted this version of the StatefulSet.
    hagen.dev/rendered-digest: fe986a96b3
spec:
  replicas: 1
  serviceName: redis-sessions-nodes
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
      app.kubernetes.io/instance: redis-sessions
      app.kubernetes.io/name: redis
      app.kubernetes.io/part-of: store
      hagen.dev/node: redis-sessions-4
  template:
    metadata:
      labels:
        app.kubernetes.io/component: cache
        app.kubernetes.io/instance: redis-sessions
        app.kubernetes.io/managed-by: hagen
        app.kubernetes.io/name: redis
        app.kubernetes.io/part-of: store
        hagen.dev/node: redis-sessions-4
        hagen.dev/region: east
        hagen.dev/shard: '1'
        topology.kubernetes.io/zone: east-c
      annotations:
        # A configuration change creates a new revision, so that roll.sh finds the outdated pods.
        hagen.dev/configuration: '25ff411e10'
    spec:
      automountServiceAccountToken: false
      # Variables such as REDIS_PORT for every Service would reach redis_exporter.
      enableServiceLinks: false
      # Time for the handover to a replica and the last write to disk.
      terminationGracePeriodSeconds: 141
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
                      - east-c
        podAntiAffinity:
          # Never put two copies of a shard on one host. Separate the other nodes too, if there is capacity.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/component: cache
                  app.kubernetes.io/instance: redis-sessions
                  app.kubernetes.io/name: redis
                  app.kubernetes.io/part-of: store
                  hagen.dev/shard: '1'
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: cache
                    app.kubernetes.io/instance: redis-sessions
                    app.kubernetes.io/name: redis
                    app.kubernetes.io/part-of: store
      containers:
        - name: redis
          image: registry.example.com/store/redis:7.2.5@sha256:3785e6797e78aa127b112ac20550dd4861633fc24203bbad7253cd79c6c0e284
          imagePullPolicy: IfNotPresent
          command: [sh, /scripts/start.sh]
          env:
            # Announced at every start: a restarted pod has another address (R-RD-17).
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
          ports:
            - name: redis
              containerPort: 6379
              protocol: TCP
            - name: bus
              containerPort: 16379
              protocol: TCP
          resources:
            requests:
              cpu: '500m'
              memory: '6827Mi'
            limits:
              # maxmemory 4Gi / 0.6: headroom for copy-on-write during a fork (R-RD-15)
              memory: '6827Mi'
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
                command: [sh, /scripts/handover.sh]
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
      # `run` is in memory, because it holds the replication password.
      volumes:
        - name: configuration
          configMap:
            name: redis-sessions-4
        - name: scripts
          configMap:
            name: redis-sessions-scripts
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
                  name: redis-sessions
                  items:
                    - key: users.acl
                      path: users.acl
                    - key: replica-password
                      path: replica-password
                    - key: operator-password
                      path: operator-password
        - name: certificates
          secret:
            secretName: redis-sessions-tls
            defaultMode: 288
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/component: cache
          app.kubernetes.io/instance: redis-sessions
          app.kubernetes.io/name: redis
          app.kubernetes.io/part-of: store
          hagen.dev/node: redis-sessions-4
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: fast
        resources:
          requests:
            storage: '20Gi'
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: redis-sessions-5
  namespace: store
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
    hagen.dev/node: redis-sessions-5
    hagen.dev/region: east
    hagen.dev/shard: '2'
    topology.kubernetes.io/zone: east-a
  annotations:
    hagen.dev/epoch: '0'
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
    hagen.dev/rendered-digest: efcfe1f326
data:
  redis.conf: |
    # redis-sessions-5, replica of shard 2 of sessions, zone east-a. Written by hagen: change the blueprint, not this file.
    # Redis allows no comment after a value (R-RD-02), and no replicaof in cluster mode: bootstrap.sh sets the roles (R-RD-01).

    # --- network
    # A pod's address changes at every restart. The NetworkPolicy controls who may connect.
    bind * -::*
    # TLS only, for clients, replication and the cluster bus.
    port 0
    tls-port 6379
    tls-cert-file /run/secrets/tls/tls.crt
    tls-key-file /run/secrets/tls/tls.key
    tls-ca-cert-file /run/secrets/tls/ca.crt
    tls-replication yes
    tls-cluster yes
    tls-auth-clients optional
    protected-mode yes
    tcp-backlog 511
    # Detect a client on a dead host after a minute. Keep idle clients connected.
    tcp-keepalive 60
    timeout 0
    maxclients 10000
    daemonize no

    # --- cluster
    cluster-enabled yes
    # This file in `dir` holds the node's identity. Without it, the node returns as an unknown node.
    cluster-config-file nodes.conf
    # A node counts as failed after this many milliseconds without a response. Keep it equal on all nodes (R-RD-11, R-RD-24).
    cluster-node-timeout 5000
    cluster-port 16379
    # Clients are redirected to this name, which survives address changes (R-RD-17); the address is announced at the start.
    cluster-announce-hostname redis-sessions-5-0.redis-sessions-nodes.store.svc
    cluster-preferred-endpoint-type hostname
    cluster-announce-tls-port 6379
    cluster-announce-bus-port 16379
    # One lost shard stops that shard only; clients get CLUSTERDOWN for its slots (F-RD-11, R-RD-12).
    cluster-require-full-coverage no
    # Replicas stay where they are declared: a migrated one could end up in the zone of its new primary (X-RD-5).
    cluster-allow-replica-migration no
    # A replica takes over unless its data is older than the RPO of 1m. In that case, you must decide (F-RD-08, R-RD-16).
    cluster-replica-validity-factor 12

    # --- replication
    # The user that logs in to the primary. Its password is in the file included at the end.
    masteruser replica
    replica-announce-ip redis-sessions-5-0.redis-sessions-nodes.store.svc
    replica-announce-port 6379
    replica-read-only yes
    repl-diskless-sync yes
    repl-diskless-sync-delay 1
    # Old data is kept until the new copy is complete on disk.
    repl-diskless-load disabled
    # In bytes: how much a replica can miss without a full resync, and when a lagging replica is disconnected.
    repl-backlog-size 268435456
    repl-backlog-ttl 3600
    client-output-buffer-limit replica 1073741824 536870912 60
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
    # Do not acknowledge writes that cannot be saved to disk.
    stop-writes-on-bgsave-error yes
    rdbcompression yes
    rdbchecksum yes

    # --- memory
    # Bytes of data. The container limit is higher, for copy-on-write during a fork (R-RD-15).
    maxmemory 4294967296
    # `use: sessions` (R-RD-08).
    maxmemory-policy noeviction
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
---
# Declared replica of shard 2, zone east-a.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis-sessions-5
  namespace: store
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
    hagen.dev/node: redis-sessions-5
    hagen.dev/region: east
    hagen.dev/shard: '2'
    topology.kubernetes.io/zone: east-a
  annotations:
    hagen.dev/epoch: '0'
    # To protect the data, stop GitOps tools from deleting this when it leaves the repository or its application is deleted.
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    # Shows roll.sh whether the API server has accepted this version of the StatefulSet.
    hagen.dev/rendered-digest: efcfe1f326
spec:
  replicas: 1
  serviceName: redis-sessions-nodes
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
      app.kubernetes.io/instance: redis-sessions
      app.kubernetes.io/name: redis
      app.kubernetes.io/part-of: store
      hagen.dev/node: redis-sessions-5
  template:
    metadata:
      labels:
        app.kubernetes.io/component: cache
        app.kubernetes.io/instance: redis-sessions
        app.kubernetes.io/managed-by: hagen
        app.kubernetes.io/name: redis
        app.kubernetes.io/part-of: store
        hagen.dev/node: redis-sessions-5
        hagen.dev/region: east
        hagen.dev/shard: '2'
        topology.kubernetes.io/zone: east-a
      annotations:
        # A configuration change creates a new revision, so that roll.sh finds the outdated pods.
        hagen.dev/configuration: '5210d8b52e'
    spec:
      automountServiceAccountToken: false
      # Variables such as REDIS_PORT for every Service would reach redis_exporter.
      enableServiceLinks: false
      # Time for the handover to a replica and the last write to disk.
      terminationGracePeriodSeconds: 141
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
                      - east-a
        podAntiAffinity:
          # Never put two copies of a shard on one host. Separate the other nodes too, if there is capacity.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/component: cache
                  app.kubernetes.io/instance: redis-sessions
                  app.kubernetes.io/name: redis
                  app.kubernetes.io/part-of: store
                  hagen.dev/shard: '2'
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: cache
                    app.kubernetes.io/instance: redis-sessions
                    app.kubernetes.io/name: redis
                    app.kubernetes.io/part-of: store
      containers:
        - name: redis
          image: registry.example.com/store/redis:7.2.5@sha256:3785e6797e78aa127b112ac20550dd4861633fc24203bbad7253cd79c6c0e284
          imagePullPolicy: IfNotPresent
          command: [sh, /scripts/start.sh]
          env:
            # Announced at every start: a restarted pod has another address (R-RD-17).
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
          ports:
            - name: redis
              containerPort: 6379
              protocol: TCP
            - name: bus
              containerPort: 16379
              protocol: TCP
          resources:
            requests:
              cpu: '500m'
              memory: '6827Mi'
            limits:
              # maxmemory 4Gi / 0.6: headroom for copy-on-write during a fork (R-RD-15)
              memory: '6827Mi'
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
                command: [sh, /scripts/handover.sh]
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
      # `run` is in memory, because it holds the replication password.
      volumes:
        - name: configuration
          configMap:
            name: redis-sessions-5
        - name: scripts
          configMap:
            name: redis-sessions-scripts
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
                  name: redis-sessions
                  items:
                    - key: users.acl
                      path: users.acl
                    - key: replica-password
                      path: replica-password
                    - key: operator-password
                      path: operator-password
        - name: certificates
          secret:
            secretName: redis-sessions-tls
            defaultMode: 288
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/component: cache
          app.kubernetes.io/instance: redis-sessions
          app.kubernetes.io/name: redis
          app.kubernetes.io/part-of: store
          hagen.dev/node: redis-sessions-5
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: fast
        resources:
          requests:
            storage: '20Gi'
---
# Forms the declared layout once all nodes respond, and adds nodes that are new or lost their volume. It moves no slot and
# removes no node, so it is safe to run again. A Job is immutable, so its name is derived from its content; applying an
# unchanged Job does nothing.
apiVersion: batch/v1
kind: Job
metadata:
  name: redis-sessions-bootstrap-4fa8e7f594
  namespace: store
  labels:
    app.kubernetes.io/component: job
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
    kustomize.toolkit.fluxcd.io/force: enabled
spec:
  backoffLimit: 6
  template:
    metadata:
      labels:
        app.kubernetes.io/component: job
        app.kubernetes.io/instance: redis-sessions
        app.kubernetes.io/managed-by: hagen
        app.kubernetes.io/name: redis
        app.kubernetes.io/part-of: store
        hagen.dev/region: east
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
          image: registry.example.com/store/redis:7.2.5@sha256:3785e6797e78aa127b112ac20550dd4861633fc24203bbad7253cd79c6c0e284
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
            name: redis-sessions-scripts
        - name: tmp
          emptyDir:
            sizeLimit: '16Mi'
        - name: secrets
          projected:
            defaultMode: 288
            sources:
              - secret:
                  name: redis-sessions
                  items:
                    - key: operator-password
                      path: operator-password
        - name: certificates
          secret:
            secretName: redis-sessions-tls
            defaultMode: 288
---
# Restores the declared primaries after a zone returns (R-RD-06). It never runs automatically. Start it with:
# kubectl --namespace store create job --from=cronjob/redis-sessions-failback redis-sessions-failback-1
apiVersion: batch/v1
kind: CronJob
metadata:
  name: redis-sessions-failback
  namespace: store
  labels:
    app.kubernetes.io/component: job
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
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
            app.kubernetes.io/instance: redis-sessions
            app.kubernetes.io/managed-by: hagen
            app.kubernetes.io/name: redis
            app.kubernetes.io/part-of: store
            hagen.dev/region: east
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
              image: registry.example.com/store/redis:7.2.5@sha256:3785e6797e78aa127b112ac20550dd4861633fc24203bbad7253cd79c6c0e284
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
                name: redis-sessions-scripts
            - name: tmp
              emptyDir:
                sizeLimit: '16Mi'
            - name: secrets
              projected:
                defaultMode: 288
                sources:
                  - secret:
                      name: redis-sessions
                      items:
                        - key: operator-password
                          path: operator-password
            - name: certificates
              secret:
                secretName: redis-sessions-tls
                defaultMode: 288
---
# The identity of the backup job at the object stores.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: redis-sessions-backup
  namespace: store
  labels:
    app.kubernetes.io/component: job
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
    eks.amazonaws.com/role-arn: arn:aws:iam::204817395516:role/store-backup
automountServiceAccountToken: false
---
# Takes a snapshot of every shard at the same time (R-BK-09) and uploads one set to each destination. Times are UTC.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: redis-sessions-backup
  namespace: store
  labels:
    app.kubernetes.io/component: job
    app.kubernetes.io/instance: redis-sessions
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: store
    hagen.dev/region: east
  annotations:
    hagen.dev/epoch: '0'
spec:
  schedule: '*/30 * * * *'
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  # A late run is better than none.
  startingDeadlineSeconds: 600
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: 2
      # A hung upload must not block the next runs.
      activeDeadlineSeconds: 1620
      template:
        metadata:
          labels:
            app.kubernetes.io/component: job
            app.kubernetes.io/instance: redis-sessions
            app.kubernetes.io/managed-by: hagen
            app.kubernetes.io/name: redis
            app.kubernetes.io/part-of: store
            hagen.dev/region: east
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
            - name: backup
              image: registry.example.com/store/redis-backup:1.0.3@sha256:3e1114bcee7332abdf91899e136d905cc29bdcf63c13d8e2eeb8d439909584a3
              imagePullPolicy: IfNotPresent
              command:
                - sh
                - /scripts/backup.sh
              env:
                - name: HOME
                  value: /tmp
                - name: BACKUP_1_BACKUP_PASSPHRASE
                  valueFrom:
                    secretKeyRef:
                      name: far
                      key: passphrase
              resources:
                requests:
                  cpu: '50m'
                  memory: '256Mi'
                limits:
                  memory: '8448Mi'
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
                name: redis-sessions-scripts
            - name: tmp
              emptyDir:
                sizeLimit: '16384Mi'
            - name: secrets
              projected:
                defaultMode: 288
                sources:
                  - secret:
                      name: redis-sessions
                      items:
                        - key: operator-password
                          path: operator-password
            - name: certificates
              secret:
                secretName: redis-sessions-tls
                defaultMode: 288
          serviceAccountName: redis-sessions-backup
