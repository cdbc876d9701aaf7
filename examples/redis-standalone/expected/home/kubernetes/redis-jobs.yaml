# Redis jobs, a standalone server. It has no disruption budget, because a budget for one pod either allows every
# eviction or blocks every drain.
#
# The address for clients.
apiVersion: v1
kind: Service
metadata:
  name: redis-jobs
  namespace: notes
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-jobs
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: notes
    hagen.dev/region: home
  annotations:
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  selector:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-jobs
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: notes
    hagen.dev/redis-server: persistent
  ports:
    - name: redis
      port: 6379
      targetPort: redis
---
# A StatefulSet needs a headless Service.
apiVersion: v1
kind: Service
metadata:
  name: redis-jobs-nodes
  namespace: notes
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-jobs
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: notes
    hagen.dev/region: home
  annotations:
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  clusterIP: None
  selector:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-jobs
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: notes
    hagen.dev/redis-server: persistent
  ports:
    - name: redis
      port: 6379
      targetPort: redis
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: redis-jobs-scripts
  namespace: notes
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-jobs
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: notes
    hagen.dev/region: home
  annotations:
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
    kustomize.toolkit.fluxcd.io/substitute: disabled
data:
  start.sh: |
    #!/bin/sh
    # Starts Redis jobs in its pod.
    set -eu
    umask 077

    # An apply changes the mounted file at once. A container that restarts must keep the settings that fit its pod and its data.
    [ -e /run/redis/redis.conf ] || cp /etc/redis/redis.conf /run/redis/redis.conf
    # The server reads its users only now, so cli.sh needs this password even after the Secret has changed.
    [ -z "${OPERATOR_PASSWORD_FILE:-}" ] || cat "$OPERATOR_PASSWORD_FILE" >/run/redis/password

    # Install the snapshot that restore.sh has left. It moves last, so that an interrupted start repeats these steps.
    for staged in /data/restore-*.rdb; do
      [ -e "$staged" ] || continue
      aside=/data/before-$(basename "$staged" .rdb)
      mkdir -p "$aside"
      for file in appendonlydir dump.rdb; do
        [ ! -e "/data/$file" ] || mv "/data/$file" "$aside"
      done
      mv "$staged" /data/dump.rdb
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
    prepare_data /data

    if grep -qx 'appendonly no' /run/redis/redis.conf; then
      # This file is no longer updated, and would bring old data back if it were switched on again.
      [ ! -d /data/appendonlydir ] || mv /data/appendonlydir "/data/appendonlydir.$(date -u +%Y%m%dT%H%M%SZ)"
    elif [ -e /data/dump.rdb ] && [ ! -d /data/appendonlydir ]; then
      # After a restore, or if the append-only file was just switched on, Redis would ignore the snapshot and start empty.
      mkdir -p /data/appendonlydir.new
      cp /data/dump.rdb /data/appendonlydir.new/appendonly.aof.1.base.rdb
      echo 'file appendonly.aof.1.base.rdb seq 1 type b' >/data/appendonlydir.new/appendonly.aof.manifest
      sync
      mv /data/appendonlydir.new /data/appendonlydir
    fi

    mounted=/run/secrets/tls
    loaded=/run/redis/tls-$SERVER_PORT
    fingerprint() { cat "$1/ca.crt" "$1/tls.crt" "$1/tls.key" | cksum; }
    record_certificate() { cp -f "$mounted/ca.crt" "$mounted/tls.crt" "$mounted/tls.key" "$loaded"; }

    # Redis does not notice a renewed certificate by itself.
    load_renewed_certificates() {
      while sleep 20; do
        [ "$(fingerprint "$mounted")" != "$(fingerprint "$loaded")" ] || continue
        if timeout 10 sh /scripts/cli.sh config set tls-cert-file "$mounted/tls.crt" >/dev/null; then
          record_certificate
          echo 'start.sh: the renewed certificate is served'
        fi
      done
    }
    if [ -d "$mounted" ]; then
      mkdir -p "$loaded"
      record_certificate
      load_renewed_certificates &
    fi

    # Redis 8's image bundles JSON, search, time series and Bloom filters. Its entrypoint would load them, but this script replaces it.
    for module in /usr/local/lib/redis/modules/*.so; do
      if [ -s "$module" ] && [ -x "$module" ]; then set -- "$@" --loadmodule "$module"; fi
    done
    exec redis-server /run/redis/redis.conf "$@"
  cli.sh: |
    #!/bin/sh
    # Runs redis-cli as the operator against the server in this pod: cli.sh COMMAND...
    # The pod's variables and volumes show how the server was started. The mounted redis.conf may be newer.
    set -eu
    loaded=/run/redis/tls-$SERVER_PORT
    if [ -d "$loaded" ]; then
      # Present the certificate that the server has loaded. Skip the verification, so that an expiry does not lock you out.
      set -- --tls --insecure --cert "$loaded/tls.crt" --key "$loaded/tls.key" "$@"
    fi
    if [ -n "${OPERATOR_PASSWORD_FILE:-}" ]; then
      REDISCLI_AUTH=$(cat /run/redis/password)
      export REDISCLI_AUTH
      set -- --user operator "$@"
    fi
    exec redis-cli -e -h localhost -p "$SERVER_PORT" "$@"
  probe.sh: |
    #!/bin/sh
    # The probes of this pod.
    #
    #   probe.sh live    the server answers, even if it still loads its data or runs a long script
    #   probe.sh ready   the server has loaded its data
    set -eu
    answer=$(timeout 3 sh /scripts/cli.sh ping </dev/null 2>&1) || true
    case $answer in
    # A changed password, a full disk or too many connections must not cut off the clients that can still work.
    *PONG* | *NOAUTH* | *MISCONF* | *BUSY* | *'max number of clients'*) exit 0 ;;
    *LOADING*) [ "${1:-live}" != live ] || exit 0 ;;
    esac
    printf '%s\n' "$answer" >&2
    exit 1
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
        REDISCLI_AUTH=$(cat /run/secrets/redis/operator-password) timeout 10 redis-cli -p "$1" --user operator |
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
    # The part of restore-all.sh that runs in the pod. It reads a snapshot from standard input, checks it, and stops the
    # server. start.sh then installs the snapshot.
    #
    #   restore.sh SHA256 NAME   the old files go to /data/before-restore-NAME
    #   --dry-run                only makes the checks
    #
    # Exit status 1: failed. 2: wrong usage. 3: refused, nothing was changed.
    set -eu
    umask 077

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

    [ $# -eq 2 ] || misused 'expected a checksum and a name'
    refuse() {
      printf '%s: refused: %s\n' "${0##*/}" "$*" >&2
      exit 3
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

    work=$(mktemp -d)
    received=/data/restore.part
    staged=/data/restore-$2.rdb
    trap 'rm -rf "$work" "$received"' EXIT

    cat >"$received" || refuse 'the volume has no room for the snapshot'
    [ "$(sha256sum <"$received" | cut -d ' ' -f 1)" = "$1" ] || refuse 'the snapshot does not match the manifest (sha256)'
    snapshot "$received" || refuse "Redis could not load the snapshot: $why"

    # A full server uses a little more than its limit. With much more, the container would run out of memory at every start.
    needed=$(saved_memory)
    memory=$(sed -n 's/^maxmemory //p' /run/redis/redis.conf)
    [ "${needed:-0}" -le $((memory * 5 / 4)) ] ||
      refuse "the snapshot needs about $((needed / 1048576)) MiB, and the server has $((memory / 1048576)) MiB. Raise \`memory\` first."
    would 'stop the server, move its files aside, and start it with the snapshot'

    mv "$received" "$staged"
    sync
    # The server first saves its keys.
    if ! timeout 600 sh /scripts/cli.sh shutdown </dev/null; then
      # Otherwise the next restart would restore the snapshot unasked.
      rm "$staged"
      refuse 'the server does not stop; check its log and the free space on its volume'
    fi
  backup.sh: |
    #!/bin/sh
    # Uploads the set that snapshot.sh has taken of Redis jobs in home. The manifest is uploaded last, so a set
    # without manifest.json is not a valid backup.
    #
    #   backup.sh   uploads the set now
    #   --dry-run   says what it would do, and changes nothing
    set -eu
    umask 077
    LC_ALL=C RCLONE_CONFIG=/dev/null
    export LC_ALL RCLONE_CONFIG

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
    would 'write the set to every destination' 'delete the expired sets, except in a destination that is immutable'

    say() { printf '%s\n' "$*"; }
    fail() {
      printf '%s: %s\n' "${0##*/}" "$*" >&2
      exit 1
    }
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

    work="${TMPDIR:-/tmp}/backup"
    [ -f "$work/taken" ] || fail "$work has no set; run snapshot.sh first"
    taken=$(cat "$work/taken")
    set_dir="$work/$taken"

    # --- 3. Upload to every destination; one failure does not stop the others
    failed=0
    # Opt-in regions refuse the tokens of the global STS, which also fails with us-east-1.
    export AWS_STS_REGIONAL_ENDPOINTS=regional

    # These limits count only time without progress. With rclone's defaults, a store that hangs would hold up the others for hours.
    export RCLONE_CONTIMEOUT="${RCLONE_CONTIMEOUT:-20s}" RCLONE_TIMEOUT="${RCLONE_TIMEOUT:-1m}"
    export RCLONE_LOW_LEVEL_RETRIES="${RCLONE_LOW_LEVEL_RETRIES:-3}" RCLONE_RETRIES="${RCLONE_RETRIES:-2}"


    # store: an S3 bucket
    upload_1() (
      set -eu
      RCLONE_CONFIG_STORE_ACCESS_KEY_ID=$BACKUP_1_RCLONE_CONFIG_STORE_ACCESS_KEY_ID
      export RCLONE_CONFIG_STORE_ACCESS_KEY_ID
      RCLONE_CONFIG_STORE_SECRET_ACCESS_KEY=$BACKUP_1_RCLONE_CONFIG_STORE_SECRET_ACCESS_KEY
      export RCLONE_CONFIG_STORE_SECRET_ACCESS_KEY
      to=store
      base=s3://notes-backups/redis/notes/home/jobs
      require_version 1.58 rclone version
      for setting in TYPE=s3 NO_CHECK_BUCKET=true NO_HEAD=true USE_MULTIPART_ETAG=false REGION=eu-west-1 PROVIDER=AWS SERVER_SIDE_ENCRYPTION=aws:kms; do export "RCLONE_CONFIG_STORE_$setting"; done
      remote=store:${base#*://}
      # The store checks the Content-MD5 of each request. Its ETag may be no checksum.
      object() { rclone copyto --no-check-dest --ignore-checksum "$1" "$remote/$2"; }
      while read -r shard rest; do
        file="$set_dir/shard-$shard.rdb"
        object "$file" "$taken/shard-$shard.rdb"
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
      echo 'store: FAILED' >&2
      failed=$((failed + 1))
    fi
    [ "$failed" = 0 ] || fail "$failed of 1 destinations failed"
    say "done: $taken, 1 destinations"
  snapshot.sh: |
    #!/bin/sh
    # Takes a snapshot of all keys of Redis jobs in home. backup.sh then uploads it.
    #
    #   snapshot.sh takes the snapshot now
    #   --dry-run   checks that the server answers, says what it would do, and changes nothing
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

    say() { printf '%s\n' "$*"; }
    fail() {
      printf '%s: %s\n' "${0##*/}" "$*" >&2
      exit 1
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

    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    trap 'exit 1' HUP INT TERM
    REDISCLI_AUTH=$(cat /run/secrets/redis/operator-password)
    export REDISCLI_AUTH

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

    # ask SECONDS FILE ARGUMENT…: gives up if FILE does not grow for that time. The answer goes to $work/said.
    ask() {
      seconds=$1 growing=$2
      shift 2
      while_growing "$seconds" "$growing" redis-cli -e -h redis-jobs.notes.svc -p 6379 --user operator "$@" </dev/null >"$work/said" 2>&1
    }

    # --- 1. Wait for the server. It may be restarting, and network policies admit a new pod only after some seconds.
    deadline=$(($(date +%s) + ${HAGEN_WAIT:-40}))
    until ask 5 /dev/null dbsize; do
      [ "$(date +%s)" -lt "$deadline" ] || fail "the server does not answer: no backup. $(cat "$work/said")"
      sleep 1
    done
    would 'take a snapshot'

    # --- 2. Take the snapshot. The names in a set are those of every topology, so that another Redis can restore it.
    taken=$(date -u +%Y%m%dT%H%M%SZ)
    set_dir="$work/$taken"
    file="$set_dir/shard-0.rdb"
    mkdir "$set_dir"
    echo 0 >"$work/sources"
    ask 900 "$file" --rdb "$file" || fail "the server could not be read: no backup. $(cat "$work/said")"

    checked=0
    snapshot "$file" || checked=$?
    case $checked in
    0) ;;
    2) say "note: the installed tools cannot verify the snapshot: install those of the server's release. $why" >&2 ;;
    *) fail "not a snapshot: $why" ;;
    esac
    {
      printf '{"cluster": "%s", "region": "%s", "taken": "%s", "shards": [\n' jobs home "$taken"
      printf '  {"shard": 0, "slots": "0-16383", "node": "%s", "file": "shard-0.rdb", "bytes": %s, "sha256": "%s"}\n]}\n' \
        redis-jobs "$(($(wc -c <"$file")))" "$(sha256sum "$file" | cut -d ' ' -f 1)"
    } >"$work/manifest.json"

    # --- 3. Leave the set for backup.sh, which runs in the pod's next container
    say "$taken" >"$work/taken"
    # Kubernetes can run this container a second time in the same pod.
    rm -rf "${TMPDIR:-/tmp}/backup"
    mv "$work" "${TMPDIR:-/tmp}/backup"
    say "$taken waits for its upload"
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: redis-jobs
  namespace: notes
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-jobs
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: notes
    hagen.dev/redis-server: persistent
    hagen.dev/region: home
  annotations:
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
    hagen.dev/rendered-digest: '2548881ce3'
data:
  redis.conf: |
    # Redis jobs, a standalone server. Written by hagen: change the blueprint, not this file.

    # --- network
    # The NetworkPolicy controls who may connect.
    bind * -::*
    port 6379
    protected-mode yes
    aclfile /run/secrets/redis/users.acl
    # Detect a client on a dead host after a minute. Keep idle clients connected.
    tcp-keepalive 60
    timeout 0

    # --- disk
    dir /data
    dbfilename dump.rdb
    appendonly yes
    appendfsync everysec
    # `yes` could lose up to 30 seconds while the file is rewritten (F-RD-13).
    no-appendfsync-on-rewrite no
    save 3600 1
    save 300 100
    save 60 10000
    # Do not acknowledge writes that cannot be saved to disk.
    stop-writes-on-bgsave-error yes

    # --- memory
    maxmemory 536870912
    # `use: queue` (R-RD-08).
    maxmemory-policy noeviction
    lazyfree-lazy-eviction yes
    lazyfree-lazy-expire yes
    lazyfree-lazy-server-del yes

    # --- diagnostics
    slowlog-max-len 512
    latency-monitor-threshold 100
---
# Allow only the services that need Redis, its backup and Prometheus. The server opens no connection.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: redis-jobs
  namespace: notes
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-jobs
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: notes
    hagen.dev/region: home
  annotations:
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: cache
      app.kubernetes.io/instance: redis-jobs
      app.kubernetes.io/name: redis
      app.kubernetes.io/part-of: notes
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: service
              app.kubernetes.io/name: web
              app.kubernetes.io/part-of: notes
      ports:
        - protocol: TCP
          port: 6379
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: job
              app.kubernetes.io/instance: redis-jobs
              app.kubernetes.io/name: redis
              app.kubernetes.io/part-of: notes
      ports:
        - protocol: TCP
          port: 6379
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis-jobs
  namespace: notes
  labels:
    app.kubernetes.io/component: cache
    app.kubernetes.io/instance: redis-jobs
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: notes
    hagen.dev/redis-server: persistent
    hagen.dev/region: home
  annotations:
    # To protect the data, stop GitOps tools from deleting this when it leaves the repository or its application is deleted.
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    # Shows roll.sh whether the API server has accepted this version.
    hagen.dev/rendered-digest: '2548881ce3'
spec:
  # Never scale this up: each pod would have other keys.
  replicas: 1
  serviceName: redis-jobs-nodes
  # A restart is an outage, so you choose its time with roll.sh.
  updateStrategy:
    type: OnDelete
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/component: cache
      app.kubernetes.io/instance: redis-jobs
      app.kubernetes.io/name: redis
      app.kubernetes.io/part-of: notes
      hagen.dev/redis-server: persistent
  template:
    metadata:
      labels:
        app.kubernetes.io/component: cache
        app.kubernetes.io/instance: redis-jobs
        app.kubernetes.io/managed-by: hagen
        app.kubernetes.io/name: redis
        app.kubernetes.io/part-of: notes
        hagen.dev/redis-server: persistent
        hagen.dev/region: home
      annotations:
        # A change to redis.conf makes the pod outdated.
        hagen.dev/configuration: '1c2529fd70'
    spec:
      automountServiceAccountToken: false
      # Variables such as REDIS_PORT for every Service would reach redis_exporter.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 40
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      tolerations:
        - key: node.kubernetes.io/not-ready
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 300
        - key: node.kubernetes.io/unreachable
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 300
      containers:
        - name: redis
          image: docker.io/library/redis:7.4.11@sha256:c6eabf748fc7a61dbb5a705c78bcf3d6377b1127a97d0ce965c11c44ba46896f
          imagePullPolicy: IfNotPresent
          command: [sh, /scripts/start.sh]
          env:
            - name: SERVER_PORT
              value: '6379'
            - name: OPERATOR_PASSWORD_FILE
              value: /run/secrets/redis/operator-password
          ports:
            - name: redis
              containerPort: 6379
              protocol: TCP
          resources:
            requests:
              cpu: '500m'
              memory: '854Mi'
            limits:
              # maxmemory 512Mi / 0.6: headroom for copy-on-write during a fork (R-RD-15)
              memory: '854Mi'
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
      volumes:
        - name: configuration
          configMap:
            name: redis-jobs
        - name: scripts
          configMap:
            name: redis-jobs-scripts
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
                  name: redis-jobs
                  items:
                    - key: users.acl
                      path: users.acl
                    - key: operator-password
                      path: operator-password
  # The pod asks for no zone. It follows its volume, and a new volume can be in any zone.
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/component: cache
          app.kubernetes.io/instance: redis-jobs
          app.kubernetes.io/name: redis
          app.kubernetes.io/part-of: notes
          hagen.dev/redis-server: persistent
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: '2560Mi'
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: redis-jobs-jobs
  namespace: notes
  labels:
    app.kubernetes.io/component: job
    app.kubernetes.io/instance: redis-jobs
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: notes
    hagen.dev/region: home
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: job
      app.kubernetes.io/instance: redis-jobs
      app.kubernetes.io/name: redis
      app.kubernetes.io/part-of: notes
  # No ingress rule, so all connections to a job are denied.
  policyTypes: [Ingress, Egress]
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: cache
              app.kubernetes.io/instance: redis-jobs
              app.kubernetes.io/name: redis
              app.kubernetes.io/part-of: notes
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
---
# The identity of the backup job at the object stores.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: redis-jobs-backup
  namespace: notes
  labels:
    app.kubernetes.io/component: job
    app.kubernetes.io/instance: redis-jobs
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: notes
    hagen.dev/region: home
automountServiceAccountToken: false
---
# Takes a snapshot and uploads one set to each destination. Times are UTC.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: redis-jobs-backup
  namespace: notes
  labels:
    app.kubernetes.io/component: job
    app.kubernetes.io/instance: redis-jobs
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: redis
    app.kubernetes.io/part-of: notes
    hagen.dev/region: home
spec:
  schedule: '30 * * * *'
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
      activeDeadlineSeconds: 3240
      template:
        metadata:
          labels:
            app.kubernetes.io/component: job
            app.kubernetes.io/instance: redis-jobs
            app.kubernetes.io/managed-by: hagen
            app.kubernetes.io/name: redis
            app.kubernetes.io/part-of: notes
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
            - name: backup
              image: docker.io/rclone/rclone:1.73.3@sha256:66af24d7c8809af336dc16068149257cf447c80f8c60aa9f5679153f42017b85
              imagePullPolicy: IfNotPresent
              command:
                - sh
                - /scripts/backup.sh
              env:
                - name: HOME
                  value: /tmp
                - name: BACKUP_1_RCLONE_CONFIG_STORE_ACCESS_KEY_ID
                  valueFrom:
                    secretKeyRef:
                      name: backups
                      key: id
                - name: BACKUP_1_RCLONE_CONFIG_STORE_SECRET_ACCESS_KEY
                  valueFrom:
                    secretKeyRef:
                      name: backups
                      key: secret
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
          volumes:
            - name: scripts
              configMap:
                name: redis-jobs-scripts
            - name: tmp
              emptyDir:
                sizeLimit: '1024Mi'
            - name: secrets
              projected:
                defaultMode: 288
                sources:
                  - secret:
                      name: redis-jobs
                      items:
                        - key: operator-password
                          path: operator-password
          serviceAccountName: redis-jobs-backup
          initContainers:
            - name: snapshot
              image: docker.io/library/redis:7.4.11@sha256:c6eabf748fc7a61dbb5a705c78bcf3d6377b1127a97d0ce965c11c44ba46896f
              imagePullPolicy: IfNotPresent
              command:
                - sh
                - /scripts/snapshot.sh
              env:
                - name: HOME
                  value: /tmp
              resources:
                requests:
                  cpu: '50m'
                  memory: '256Mi'
                limits:
                  memory: '1280Mi'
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
