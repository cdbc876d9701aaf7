#!/usr/bin/env bash
# Installs one machine of ledger: packages, accounts, directories and files. Then it starts the units in order.
# Run it as root on that machine, from its unpacked archive (pack.sh). You can run it again: it changes only what differs.
#
#   install.sh [--dry-run] [--no-start] [--replace-secrets]
#
#   --dry-run           says what would change, and changes nothing
#   --no-start          installs everything, but starts, reloads and restarts nothing
#   --replace-secrets   lets a password or an authority on this machine be replaced
#   --machine NAME      the machine; an archive knows its own
#   --step STEP         runs one step; the playbook calls the script this way
#
# It never restarts Patroni, HAProxy or PgBouncer, and it never starts a unit that somebody has stopped.
# ansible/README.md lists the variables that it reads.
set -euo pipefail
umask 022
export PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/sbin LC_ALL=C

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
# Exit status 1: failed. 2: wrong usage. 3: refused.
fail() { printf '%s: %s\n' "${0##*/}" "$*" >&2; exit 1; }
refuse() { printf '%s: refused: %s\n' "${0##*/}" "$*" >&2; exit 3; }
dry=false

# changes WHAT: reports a change. It fails in a dry run, so that the caller leaves the change out.
changes() {
    if "$dry"; then printf 'would change: %s\n' "$*"; return 1; fi
    printf 'changed: %s\n' "$*"
}
note() { printf 'note: %s\n' "$*"; }

machine='' only='' start=true replace=false
while [ $# -gt 0 ]; do
    case $1 in
        --dry-run) dry=true ;;
        --no-start) start=false ;;
        --replace-secrets) replace=true ;;
        --machine) [ $# -gt 1 ] || misused "$1 needs a name"; machine=$2; shift ;;
        --step) [ $# -gt 1 ] || misused "$1 needs a name"; only=$2; shift ;;
        *) misused "unknown argument $1" ;;
    esac
    shift
done
here=$(cd "$(dirname "$0")" && pwd)
if [ -z "$machine" ] && [ -f "$here/machine" ]; then machine=$(<"$here/machine"); fi
[ -n "$machine" ] || misused 'run it from the archive that pack.sh makes for this machine'

# A file here says that this script has started the unit once. Its time is that of the last reload.
state=/var/lib/hagen
# How many seconds a step waits for a server or for other machines.
limit=${HAGEN_WAIT:-600}
# The files that a dry run has left as they are.
would_change=" ${HAGEN_WOULD_CHANGE:-} "
cd /

# --- Packages, accounts and directories

# is_this_machine ADDRESS: the files of another machine would make this one a second member of that name.
is_this_machine() {
    [ "$(id -u)" = 0 ] || fail 'run it as root'
    [ -d /run/systemd/system ] || fail 'this machine does not run systemd'
    # A host name may resolve to another address here than elsewhere, so only addresses are compared.
    case $1 in
        127.* | ::1) ;;
        *:* | [0-9]*.[0-9]*.[0-9]*.*[0-9])
            case " $(hostname -I) " in
                *" $1 "*) ;;
                *) refuse "$machine has the address $1, and this machine has $(hostname -I)" ;;
            esac
            ;;
    esac
    # Machines on loopback addresses share their packages and accounts, so they take turns.
    if [ "$only" = prepare ]; then
        exec 9</etc
        flock 9
    fi
}

# mask UNIT…: a package starts its own unit when it is installed or upgraded. That unit would take the same ports and files.
mask() {
    local unit running=
    local -a wanted=()
    for unit; do
        case " ${HAGEN_KEEP_UNITS:-} " in *" $unit "*) continue ;; esac
        if systemctl --quiet is-active "$unit"; then running="$running $unit"; fi
        [ "$(systemctl is-enabled "$unit" 2>/dev/null)" = masked ] || wanted+=("$unit")
    done
    [ -z "$running" ] ||
        refuse "units of the distribution run here:$running. If nothing needs them, run: systemctl disable --now$running. If they use other ports and files, list them in hagen_keep_units (HAGEN_KEEP_UNITS)"
    if [ -n "${wanted[*]}" ] && changes "mask the packages' own units ${wanted[*]}"; then systemctl --quiet mask "${wanted[@]}"; fi
}

is_installed() { [ "$(dpkg-query --show --showformat '${db:Status-Status}' "$1" 2>/dev/null)" = installed ]; }

apt_get() {
    local said
    said=$(DEBIAN_FRONTEND=noninteractive apt-get --quiet --yes --no-install-recommends -o DPkg::Lock::Timeout=120 \
        -o Dpkg::Options::=--force-confold -o APT::Update::Error-Mode=any "$@" 2>&1 </dev/null 9<&-) ||
        fail "apt-get $* failed: $(tail -n 15 <<<"$said")"
}

# packages SOURCE NAME…: installs what is missing. It upgrades nothing, because an upgrade needs an order.
packages() {
    local source=$1 name
    local -a missing=()
    shift
    [ "${HAGEN_PACKAGES:-yes}" != no ] || return 0
    command -v apt-get >/dev/null || fail 'this machine has no apt-get: install the programs yourself, and set hagen_packages=false (HAGEN_PACKAGES=no)'
    for name; do is_installed "$name" || missing+=("$name"); done
    [ -n "${missing[*]}" ] || return 0
    "$dry" || apt_get update
    if [ "$source" = postgresql ]; then postgresql_repository; fi
    if changes "install ${missing[*]}"; then apt_get install "${missing[@]}"; fi
}

postgresql_repository() {
    local url=${HAGEN_REPOSITORY:-https://apt.postgresql.org/pub/repos/apt} list=/etc/apt/sources.list.d/hagen-postgresql.list
    local key=${HAGEN_REPOSITORY_KEY:-/usr/share/postgresql-common/pgdg/apt.postgresql.org.asc} line
    local no_cluster=/etc/postgresql-common/createcluster.d/hagen.conf
    # The package would create an empty cluster, and Patroni would take it for a member's data.
    if [ ! -f "$no_cluster" ] && changes "write $no_cluster"; then
        mkdir -p "${no_cluster%/*}"
        echo 'create_main_cluster = false' >"$no_cluster"
    fi
    # apt refuses two entries for one repository that name different keys.
    if [ "$url" = none ] || grep -rqsE --include='*.list' --include='*.sources' --exclude="${list##*/}" '^[^#]*-pgdg' /etc/apt; then return 0; fi
    line="deb [signed-by=$key] $url $(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release | tr -d '"')-pgdg main"
    if ! grep -qsFx -e "$line" "$list" && changes "add the repository $url"; then
        # The distribution's own package carries the key, so no key is trusted on first sight.
        apt_get install ca-certificates postgresql-common
        [ -r "$key" ] || fail "the key $key is missing: put the repository's key on this machine, and name it in hagen_repository_key (HAGEN_REPOSITORY_KEY)"
        echo "$line" >"$list"
        # An entry that does not work would break every later call of apt-get.
        (apt_get update) || { rm -f "$list"; fail "cannot use $url: name a mirror in hagen_repository (HAGEN_REPOSITORY)"; }
    fi
}

account() {
    if ! id "$1" >/dev/null 2>&1 && changes "create the account $1"; then
        useradd --system --user-group --no-create-home --home-dir /nonexistent --shell /usr/sbin/nologin "$1"
    fi
}

# group NAME ACCOUNT…
group() {
    local name=$1 member
    shift
    if ! getent group "$name" >/dev/null && changes "create the group $name"; then groupadd --system "$name"; fi
    for member; do
        case " $(id -Gn "$member" 2>/dev/null) " in *" $name "*) continue ;; esac
        if changes "add $member to the group $name"; then usermod --append --groups "$name" "$member"; fi
    done
}

# directory PATH OWNER MODE: creates it. An existing directory may serve others too, so it stays as it is.
directory() {
    if [ ! -d "$1" ] && changes "create $1 for $2"; then
        # On a network share, root may have fewer rights than the account.
        install -d -o "$2" -g "$(id -g "$2")" -m "$3" "$1" 2>/dev/null || runuser -u "$2" -- mkdir -p "$1" ||
            fail "cannot create $1: create it on the server of that share, for the account $2 (uid $(id -u "$2"))"
    fi
}

# own_directory PATH OWNER MODE: the same, and an existing directory gets this owner and mode.
own_directory() {
    directory "$@"
    if [ -d "$1" ] && [ "$(stat -L -c '%U 0%a' "$1")" != "$2 $3" ] && changes "give $1 to $2, with mode $3"; then
        chown "$2:" "$1"
        # Five digits also clear the setgid bit.
        chmod "0$3" "$1"
    fi
}

# --- Files. The playbook does this step with Ansible's own modules.

# put SOURCE DESTINATION OWNER GROUP MODE
put() {
    [ -f "$1" ] || fail "$1 is missing: run this script from the archive that pack.sh makes"
    if ! cmp -s "$1" "$2"; then
        if changes "write $2"; then
            # A server that reads the file at this moment sees the old one or the new one.
            install -o "$3" -g "$4" -m "$5" "$1" "$2.hagen-new"
            mv -f "$2.hagen-new" "$2"
        else
            would_change="$would_change$2 "
        fi
    elif [ "$(stat -L -c '%U:%G 0%a' "$2")" != "$3:$4 $5" ] && changes "give $2 to $3:$4, with mode $5"; then
        chown "$3:$4" "$2"
        chmod "$5" "$2"
    fi
}
rendered_file() { put "$here/tree/$1" "${@:2}"; }
secret_file() { put "$here/secrets$1" "$@"; }

# keeps FILE PATTERN: the servers still use the old values. A new file would lock the members or the services out.
keeps() {
    if "$replace" || [ ! -f "$1" ] || [ ! -f "$here/secrets$1" ]; then return 0; fi
    if grep -oE -e "$2" "$1" | grep -vxF -f <(grep -oE -e "$2" "$here/secrets$1") >/dev/null; then
        refuse "the archive would remove or change a password or an authority in $1. See 'Other passwords' in ansible/README.md"
    fi
}

# kernel FILE: applies its settings now. systemd does it at every boot.
kernel() {
    local name value
    [ -f "$1" ] || return 0
    while IFS=' =' read -r name value; do
        case $name in '' | '#'*) continue ;; esac
        [ "$(<"/proc/sys/${name//.//}")" != "$value" ] || continue
        if [ ! -w "/proc/sys/${name//.//}" ]; then
            note "$name cannot be set here. If this is a container, set it to $value on its host"
        elif changes "set $name to $value"; then
            echo "$value" >"/proc/sys/${name//.//}"
        fi
    done <"$1"
}

# --- Units
#
# Every function of a step takes UNIT RELOAD RESTART first. RELOAD lists the files that the unit reads again on a reload, and RESTART
# those that need a restart. A file counts as changed if it is newer than the last start or reload.

property() { systemctl show --value --property "$2" "$1"; }
is_active() { systemctl --quiet is-active "$1"; }

# newer TIME FILES: prints the files that changed after that time.
newer() {
    local file
    for file in $2; do
        if [[ $would_change == *" $file "* ]] || [ "$(stat -L -c %Y "$file" 2>/dev/null || echo 0)" -gt "$1" ]; then printf ' %s' "$file"; fi
    done
}
started_at() { date -u +%s -d "$(TZ=UTC property "$1" ActiveEnterTimestamp)"; }
# unread UNIT FILES: the files that a restart would read anew, the unit's own included.
unread() { if is_active "$1"; then newer "$(started_at "$1")" "/etc/systemd/system/$1 $2"; fi; }
# not_reloaded UNIT FILES [MARK]: the same for a reload.
not_reloaded() {
    local started reloaded
    is_active "$1" || return 0
    started=$(started_at "$1") reloaded=$(stat -c %Y "$state/${3:-$1}" 2>/dev/null || echo 0)
    newer "$((started > reloaded ? started : reloaded))" "$2"
}
mark() { mkdir -p "$state" && touch "$state/$1"; }

# await UNIT WHAT COMMAND…: waits until the command succeeds. It gives up early if the unit keeps failing.
await() {
    local unit=$1 what=$2 until=$((SECONDS + limit)) restarts said
    shift 2
    "$dry" && return 0
    restarts=$(property "$unit" NRestarts)
    until said=$("$@" 2>&1); do
        if [ "$SECONDS" -ge "$until" ] || [ "$(($(property "$unit" NRestarts) + 0))" -gt "$((restarts + ${tries:-1}))" ]; then
            fail "$what. $(tail -n 3 <<<"$said")
The journal of $unit ends with:
$(journalctl --no-pager --lines 15 --output cat --unit "$unit")"
        fi
        sleep 1
    done
}

# A program with a wrong setting ends soon after it has started.
stays_up() {
    local first
    first=$(property "$1" InvocationID)
    is_active "$1" && sleep 1 && is_active "$1" && [ "$first" = "$(property "$1" InvocationID)" ]
}

# begin UNIT [DATA]: starts and enables a new unit, and sets $new. It sets $wanted unless somebody has stopped the unit.
# People stop units to fence a site or to restore a backup, so such a unit stays stopped.
begin() {
    new=false wanted=true
    if ! "$dry" && [ "$(property "$1" NeedDaemonReload)" = yes ]; then systemctl daemon-reload; fi
    case $(property "$1" ActiveState) in
        inactive | failed | deactivating) ;;
        *)
            # A unit that was started by hand counts from that start.
            if ! "$dry" && [ ! -e "$state/$1" ]; then mkdir -p "$state" && touch -d @0 "$state/$1"; fi
            if ! systemctl --quiet is-enabled "$1" && changes "enable $1"; then systemctl --quiet enable "$1"; fi
            return 0
            ;;
    esac
    # A unit that was installed by hand has no mark, but it is enabled or has data.
    if [ -e "$state/$1" ] || [ -e "${2:-}" ] || systemctl --quiet is-enabled "$1" 2>/dev/null; then
        wanted=false
        note "$1 is stopped, and stays so. When it may run again: systemctl enable --now $1"
        return 0
    fi
    new=true
    if changes "start $1"; then
        systemctl --quiet enable "$1"
        # Some units are ready only when other machines have started theirs.
        systemctl start --no-block "$1"
        mark "$1"
    fi
}

reload() {
    local files
    files=$(not_reloaded "$1" "$2")
    if [ -n "$files" ] && changes "reload $1 for$files"; then
        systemctl reload "$1" || fail "$1 did not reload: $(journalctl --no-pager --lines 15 --output cat --unit "$1")"
        mark "$1"
    fi
}

runs() { if "$new" || ! is_active "$1"; then await "$1" "$1 does not run" stays_up "$1"; fi; }

# A unit that clients are connected to. People choose the time of its restart.
serving() {
    local files
    begin "$1" "${holds_data:-}"
    "$wanted" || return 0
    reload "$1" "$2"
    files=$(unread "$1" "$3")
    [ -z "$files" ] || "$new" || note "$1 needs a restart for$files. Follow upgrades.md of the store"
    runs "$1"
}

# A unit whose restart no client notices.
harmless() {
    local files
    begin "$1"
    "$wanted" || return 0
    files=$(unread "$1" "$3")
    if [ -z "$files" ]; then
        reload "$1" "$2"
    elif changes "restart $1 for$files"; then
        systemctl restart "$1"
        new=true
    fi
    runs "$1"
}

# exporter UNIT RELOAD RESTART PROGRAM: the store works without it, so a missing program is no failure.
exporter() {
    if command -v "$4" >/dev/null; then
        harmless "$@"
    elif ! "$dry" || [ -e "/etc/systemd/system/$1" ]; then
        note "$1 is optional and does not run, because $4 is not installed"
    fi
}

# backup_timer TIMER RELOAD RESTART [REST]: a new timer takes its first backup now, so that a mistake shows today.
# With REST, only the primary does.
backup_timer() {
    local service=${1%.timer}.service
    if [ ! -e "$state/$1" ] && ! is_active "$1" &&
        { [ -z "${4:-}" ] || curl --silent --fail --insecure --max-time 5 --output /dev/null "$4/primary"; } &&
        changes "take the first backup with $service"; then
        systemctl start "$service" || fail "the first backup failed: $(journalctl --no-pager --lines 15 --output cat --unit "$service")"
    fi
    harmless "$@"
}

# --- PostgreSQL

# first_boot SCRIPT UNIT…: its complaints stop a first start. Once the units have run, they must not block a repair.
first_boot() {
    local script=$1 unit said status=0 line
    shift
    "$dry" && return 0
    said=$("$script" 2>&1) || status=$?
    for unit; do
        if [ "$status" != 0 ] && [ ! -e "$state/$unit" ] && ! is_active "$unit"; then fail "$said"; fi
    done
    while read -r line; do [ "$line" = 'first-boot: ready' ] || note "$line"; done <<<"$said"
}

# same_data UNIT RELOAD RESTART PATRONI.YML DATA VERSION: the new files would stop archiving, and the next start would find no data.
same_data() {
    local present
    [ -f "$4" ] && is_active "$1" || return 0
    present=$(sed -n 's/^  data_dir: //p' "$4" | tr -d "\"'")
    [ -f "$present/PG_VERSION" ] || return 0
    if [ "$present" != "$5" ] || [ "$(<"$present/PG_VERSION")" != "$6" ]; then
        refuse "$1 runs PostgreSQL $(<"$present/PG_VERSION") in $present, and the new files are for $6 in $5. Follow upgrades.md of the cluster, which stops it first"
    fi
}

ask_etcd() { ETCDCTL_API=3 etcdctl --dial-timeout=2s --command-timeout=3s --endpoints="$1" "${@:2}"; }

# etcd_member UNIT RELOAD RESTART ETCD.YML DATA NAME PEER-URL ENDPOINTS OPTION…
# An empty member either founds the cluster with the others, or joins one that `etcdctl member add` has prepared.
etcd_member() {
    local listed='' entry add="etcdctl --endpoints=$8 ${*:9} member add $6 --peer-urls=$7"
    if [ ! -d "$5/member" ] && [ ! -e "$state/$1" ] && [ "$(property "$1" ActiveState)" = inactive ]; then
        listed=$(ask_etcd "$8" "${@:9}" member list 2>/dev/null) || listed=
    fi
    entry=$(grep -F ", $7," <<<"$listed") || entry=
    if [ -n "$listed" ] && [ -z "$entry" ]; then
        refuse "etcd runs without this member. Run this here, then repeat the installation: $add"
    elif [[ $entry == *", $7, http"* ]]; then
        refuse "etcd knows this member, but its data is gone. Run these here, then repeat the installation: ${add% add *} remove ${entry%%,*} && $add"
    elif [[ $entry == *', unstarted,'* ]] && ! "$dry"; then
        # etcd reads this setting only at its first start, so the rendered file can return afterwards.
        cp -p "$4" "$4.rendered"
        sed -i 's/^initial-cluster-state: new/initial-cluster-state: existing/' "$4"
        begin "$1"
        (await "$1" "$1 did not join the running etcd" is_active "$1") || entry=
        mv -f "$4.rendered" "$4"
        [ -n "$entry" ] || exit 1
    else
        begin "$1"
    fi
}

# etcd_quorum UNIT RELOAD RESTART OWN-ENDPOINT ENDPOINTS OPTION…: it restarts a member only while all are healthy.
etcd_quorum() {
    local files
    case $(property "$1" ActiveState) in inactive | failed) return 0 ;; esac
    # Its start times out while it waits for the others, so a few restarts are no fault.
    tries=5 await "$1" 'etcd has no majority. Start its other members, check the firewall between them, and run this again' \
        ask_etcd "$4" "${@:6}" endpoint health
    files=$(unread "$1" "$3")
    if [ -n "$files" ] && changes "restart $1 for$files"; then
        limit=30 await "$1" "$1 was not restarted, because not all members of etcd are healthy" ask_etcd "$5" "${@:6}" endpoint health
        systemctl restart "$1"
        await "$1" "$1 is not healthy after its restart" ask_etcd "$5" "${@:6}" endpoint health
    fi
}

member_runs() { curl --silent --show-error --fail --insecure --max-time 5 --output /dev/null "$1/health"; }
# A large database takes hours to copy.
member_runs_or_copies() {
    member_runs "$1" || { [ "$SECONDS" -ge "$2" ] && curl --silent --insecure --max-time 5 "$1/patroni" | grep -F 'creating replica'; }
}

# patroni_member UNIT RELOAD RESTART REST DATA
patroni_member() {
    # In a standby region, an empty member ends and restarts until the primary region lets it copy.
    local tries=1
    if [ ! -e "$5/PG_VERSION" ] && grep -qs '^ *standby_cluster:' "${2%% *}"; then tries=$limit; fi
    # A stopped member that has data may be a fenced primary.
    holds_data=$5/PG_VERSION serving "$@"
    "$wanted" || return 0
    await "$1" 'PostgreSQL does not run under Patroni' member_runs_or_copies "$4" "$((SECONDS + limit / 2))"
    "$dry" || member_runs "$4" 2>/dev/null || note "$1 still copies the database"
}

# --- Patroni's dynamic settings

# keep_former_settings UNIT RELOAD RESTART DIRECTORY: a cluster that is older than settings.sh has no record of its last merge.
# Only its old patroni.yml tells an edit of the blueprint from a value that was set by hand. A repeated run keeps the first copy.
keep_former_settings() {
    if "$dry" || [ -e "$4/settings.sh" ] || [ ! -f "$4/patroni.yml" ] || [ -e "$state/$1.former" ]; then return 0; fi
    install -D -m 0600 "$4/patroni.yml" "$state/$1.former"
}

# early_settings UNIT RELOAD RESTART DIRECTORY: a new member or router can log in only after pg_hba has its address.
early_settings() {
    is_active "$1" || return 0
    local options=(--previous "$state/$1.former")
    if "$dry"; then
        if [[ $would_change == *" ${4%/}/patroni.yml "* ]] || [ ! -e "$4/settings.sh" ]; then
            changes "merge bootstrap.dcs of the new $4/patroni.yml into the running cluster" || return 0
        fi
        options+=(--dry-run)
    fi
    # A failure must not keep the next steps from repairing the cluster. confirm_settings reports it, and prints the notes.
    "$4/settings.sh" "${options[@]}" 2>&1 | grep -E '^(changed|would change): ' || true
}

# confirm_settings UNIT RELOAD RESTART DIRECTORY: it comes last, so that a rejected value leaves no cluster without backups.
confirm_settings() {
    if "$dry" || ! is_active "$1"; then return 0; fi
    "$4/settings.sh" --previous "$state/$1.former" || fail "$1 does not have the settings of the blueprint"
    rm -f "$state/$1.former"
}

# --- Redis. The next arguments are DIRECTORY PASSWORD ACCOUNT: the store's scripts, the operator's password file, and the account.

# redis_member … [--sentinel] NAME: restart.sh first hands the role of a primary over, and refuses if the store is not healthy.
redis_member() {
    local files said
    begin "$1"
    "$wanted" || return 0
    files=$(unread "$1" "$3")
    if [ -n "$files" ] && ! "$new" && changes "restart $1 for$files"; then
        said=$(HAGEN_UNIT=$1 HAGEN_PASSWORD_FILE=$5 HAGEN_WAIT=$limit sh "$4/restart.sh" "${@:7}" 2>&1) || fail "$said"
    fi
    runs "$1"
}

# Joins the nodes as declared, and makes them all load new certificates.
redis_layout() {
    local said files
    local -a run=(runuser -u "$6" -- env "HAGEN_PASSWORD_FILE=$5")
    if [ ! -e "$state/$1.layout" ]; then
        if changes 'join the nodes with bootstrap.sh'; then
            said=$("${run[@]}" "HAGEN_WAIT=$limit" sh "$4/bootstrap.sh" 2>&1) || fail "$said"
            mark "$1.layout"
        fi
    elif ! said=$("${run[@]}" HAGEN_WAIT=10 sh "$4/bootstrap.sh" --plan 2>&1); then
        note "the layout was not checked: $said"
        return 0
    elif [[ $said != *'nothing to do'* ]] && changes 'repair the layout with bootstrap.sh'; then
        said=$("${run[@]}" "HAGEN_WAIT=$limit" sh "$4/bootstrap.sh" 2>&1) || fail "$said"
    fi
    if [[ ${said:-} == *unfinished:* ]]; then note "the shards or replicas are not as declared yet: run $4/reshard.sh"; fi
    # This node may have restarted since the others got their files, so its own start says nothing here.
    files=$(newer "$(stat -c %Y "$state/$1.layout" 2>/dev/null || date +%s)" "$2")
    if [ -n "$files" ] && [ -e "$state/$1.layout" ] && changes "load$files on all nodes"; then
        said=$("${run[@]}" sh "$4/certificates.sh" 2>&1) || fail "$said"
        mark "$1.layout"
    fi
}

# --- The machines

found=false
# step NAME: succeeds if the step is to run.
step() {
    if [ -n "$only" ]; then
        [ "$only" = "$1" ] || return 1
    elif ! "$start"; then
        case $1 in */*) return 1 ;; esac
    fi
    found=true
}

case $machine in
pg-1)
    is_this_machine 10.0.1.11
    if step prepare; then
        same_data hagen-main-patroni.service '' '' /etc/patroni/patroni.yml /var/lib/postgresql/16/main 16
        mask etcd haproxy patroni pgbouncer postgresql
        packages postgresql curl etcd-client etcd-server haproxy patroni pgbackrest pgbouncer postgresql-16 python3-etcd
        account etcd
        account postgres
        group hagen-tls etcd postgres
        directory /etc/hagen/tls root 0755
        directory /etc/patroni root 0755
        directory /var/lib/postgresql/16 postgres 0755
        keep_former_settings hagen-main-patroni.service '' '' /etc/patroni
    fi
    if step files; then
        keeps /etc/patroni/main.env .+
        keeps /etc/patroni/userlist.txt .+
        keeps /etc/patroni/main-pool.env .+
        keeps /etc/hagen/tls/ca.crt .+
        secret_file /etc/patroni/main.env root root 0600
        secret_file /etc/patroni/userlist.txt postgres root 0600
        secret_file /etc/patroni/main-pool.env root root 0600
        secret_file /etc/hagen/tls/ca.crt root root 0644
        secret_file /etc/hagen/tls/tls.crt root root 0644
        secret_file /etc/hagen/tls/tls.key root hagen-tls 0640
        rendered_file home/patroni/main/pg-1/backup-server.sh /etc/patroni/backup-server.sh root root 0755
        rendered_file home/patroni/main/pg-1/backup.sh /etc/patroni/backup.sh root root 0755
        rendered_file home/patroni/main/pg-1/etcd.yml /etc/patroni/etcd.yml root root 0644
        rendered_file home/patroni/main/pg-1/fetch-wal.sh /etc/patroni/fetch-wal.sh root root 0755
        rendered_file home/patroni/main/pg-1/first-boot.sh /etc/patroni/first-boot.sh root root 0755
        rendered_file home/patroni/main/pg-1/hagen-main-backup-full.service /etc/systemd/system/hagen-main-backup-full.service root root 0644
        rendered_file home/patroni/main/pg-1/hagen-main-backup-full.timer /etc/systemd/system/hagen-main-backup-full.timer root root 0644
        rendered_file home/patroni/main/pg-1/hagen-main-backup-incr.service /etc/systemd/system/hagen-main-backup-incr.service root root 0644
        rendered_file home/patroni/main/pg-1/hagen-main-backup-incr.timer /etc/systemd/system/hagen-main-backup-incr.timer root root 0644
        rendered_file home/patroni/main/pg-1/hagen-main-backup-server.service /etc/systemd/system/hagen-main-backup-server.service root root 0644
        rendered_file home/patroni/main/pg-1/hagen-main-etcd.service /etc/systemd/system/hagen-main-etcd.service root root 0644
        rendered_file home/patroni/main/pg-1/hagen-main-exporter.service /etc/systemd/system/hagen-main-exporter.service root root 0644
        rendered_file home/patroni/main/pg-1/hagen-main-haproxy.service /etc/systemd/system/hagen-main-haproxy.service root root 0644
        rendered_file home/patroni/main/pg-1/hagen-main-patroni.service /etc/systemd/system/hagen-main-patroni.service root root 0644
        rendered_file home/patroni/main/pg-1/hagen-main-pgbackrest-exporter.service /etc/systemd/system/hagen-main-pgbackrest-exporter.service root root 0644
        rendered_file home/patroni/main/pg-1/hagen-main-pgbouncer-exporter.service /etc/systemd/system/hagen-main-pgbouncer-exporter.service root root 0644
        rendered_file home/patroni/main/pg-1/hagen-main-pgbouncer.service /etc/systemd/system/hagen-main-pgbouncer.service root root 0644
        rendered_file home/patroni/main/pg-1/haproxy.cfg /etc/patroni/haproxy.cfg root root 0644
        rendered_file home/patroni/main/pg-1/hold-clients.sh /etc/patroni/hold-clients.sh root root 0755
        rendered_file home/patroni/main/pg-1/hold.sh /etc/patroni/hold.sh root root 0755
        rendered_file home/patroni/main/pg-1/login.sh /etc/patroni/login.sh root root 0755
        rendered_file home/patroni/main/pg-1/patroni.yml /etc/patroni/patroni.yml root root 0644
        rendered_file home/patroni/main/pg-1/pgbackrest.conf /etc/patroni/pgbackrest.conf root root 0644
        rendered_file home/patroni/main/pg-1/pgbouncer.ini /etc/patroni/pgbouncer.ini root root 0644
        rendered_file home/patroni/main/pg-1/post-init.sh /etc/patroni/post-init.sh root root 0755
        rendered_file home/patroni/main/pg-1/recover.sh /etc/patroni/recover.sh root root 0755
        rendered_file home/patroni/main/pg-1/rejoin-etcd.sh /etc/patroni/rejoin-etcd.sh root root 0755
        rendered_file home/patroni/main/pg-1/restart.sh /etc/patroni/restart.sh root root 0755
        rendered_file home/patroni/main/pg-1/settings.sh /etc/patroni/settings.sh root root 0755
        rendered_file home/patroni/main/pg-1/start-over.sh /etc/patroni/start-over.sh root root 0755
        rendered_file home/patroni/main/pg-1/upgrade-major.sh /etc/patroni/upgrade-major.sh root root 0755
    fi
    if step check; then
        first_boot /etc/patroni/first-boot.sh hagen-main-backup-server.service hagen-main-etcd.service hagen-main-haproxy.service hagen-main-patroni.service hagen-main-pgbouncer.service
    fi
    if step home/postgres/main/etcd; then
        etcd_member hagen-main-etcd.service '' '' /etc/patroni/etcd.yml /var/lib/etcd/hagen pg-1 https://10.0.1.11:2380 https://10.0.1.11:2379,https://10.0.2.11:2379,https://10.0.3.11:2379 --cacert=/etc/hagen/tls/ca.crt --cert=/etc/hagen/tls/tls.crt --key=/etc/hagen/tls/tls.key
    fi
    if step home/postgres/main/quorum; then
        etcd_quorum hagen-main-etcd.service '' '/etc/patroni/etcd.yml /etc/hagen/tls/ca.crt' https://10.0.1.11:2379 https://10.0.1.11:2379,https://10.0.2.11:2379,https://10.0.3.11:2379 --cacert=/etc/hagen/tls/ca.crt --cert=/etc/hagen/tls/tls.crt --key=/etc/hagen/tls/tls.key
    fi
    if step home/postgres/main/settings; then
        :
        early_settings hagen-main-patroni.service '' '' /etc/patroni
    fi
    if step home/postgres/main/patroni; then
        patroni_member hagen-main-patroni.service '/etc/patroni/patroni.yml /etc/hagen/tls/ca.crt /etc/hagen/tls/tls.crt /etc/hagen/tls/tls.key' /etc/patroni/main.env https://10.0.1.11:8008 /var/lib/postgresql/16/main
        harmless hagen-main-backup-server.service '/etc/patroni/pgbackrest.conf /etc/hagen/tls/ca.crt /etc/hagen/tls/tls.crt /etc/hagen/tls/tls.key' /etc/patroni/main.env
    fi
    if step home/postgres/main/routers; then
        serving hagen-main-haproxy.service '/etc/patroni/haproxy.cfg /etc/hagen/tls/ca.crt' ''
        serving hagen-main-pgbouncer.service '/etc/patroni/pgbouncer.ini /etc/patroni/userlist.txt /etc/hagen/tls/ca.crt /etc/hagen/tls/tls.crt /etc/hagen/tls/tls.key' ''
    fi
    if step home/postgres/main/upkeep; then
        exporter hagen-main-exporter.service '' /etc/patroni/main.env prometheus-postgres-exporter
        exporter hagen-main-pgbackrest-exporter.service '' /etc/patroni/main.env pgbackrest_exporter
        exporter hagen-main-pgbouncer-exporter.service '' /etc/patroni/main-pool.env pgbouncer_exporter
        backup_timer hagen-main-backup-full.timer '' '' https://10.0.1.11:8008
        harmless hagen-main-backup-incr.timer '' ''
    fi
    if step home/postgres/main/confirm; then
        :
        confirm_settings hagen-main-patroni.service '' '' /etc/patroni
    fi
    ;;
pg-2)
    is_this_machine 10.0.2.11
    if step prepare; then
        same_data hagen-main-patroni.service '' '' /etc/patroni/patroni.yml /var/lib/postgresql/16/main 16
        mask etcd haproxy patroni pgbouncer postgresql
        packages postgresql curl etcd-client etcd-server haproxy patroni pgbackrest pgbouncer postgresql-16 python3-etcd
        account etcd
        account postgres
        group hagen-tls etcd postgres
        directory /etc/hagen/tls root 0755
        directory /etc/patroni root 0755
        directory /var/lib/postgresql/16 postgres 0755
        keep_former_settings hagen-main-patroni.service '' '' /etc/patroni
    fi
    if step files; then
        keeps /etc/patroni/main.env .+
        keeps /etc/patroni/userlist.txt .+
        keeps /etc/patroni/main-pool.env .+
        keeps /etc/hagen/tls/ca.crt .+
        secret_file /etc/patroni/main.env root root 0600
        secret_file /etc/patroni/userlist.txt postgres root 0600
        secret_file /etc/patroni/main-pool.env root root 0600
        secret_file /etc/hagen/tls/ca.crt root root 0644
        secret_file /etc/hagen/tls/tls.crt root root 0644
        secret_file /etc/hagen/tls/tls.key root hagen-tls 0640
        rendered_file home/patroni/main/pg-2/backup-server.sh /etc/patroni/backup-server.sh root root 0755
        rendered_file home/patroni/main/pg-2/backup.sh /etc/patroni/backup.sh root root 0755
        rendered_file home/patroni/main/pg-2/etcd.yml /etc/patroni/etcd.yml root root 0644
        rendered_file home/patroni/main/pg-2/fetch-wal.sh /etc/patroni/fetch-wal.sh root root 0755
        rendered_file home/patroni/main/pg-2/first-boot.sh /etc/patroni/first-boot.sh root root 0755
        rendered_file home/patroni/main/pg-2/hagen-main-backup-full.service /etc/systemd/system/hagen-main-backup-full.service root root 0644
        rendered_file home/patroni/main/pg-2/hagen-main-backup-full.timer /etc/systemd/system/hagen-main-backup-full.timer root root 0644
        rendered_file home/patroni/main/pg-2/hagen-main-backup-incr.service /etc/systemd/system/hagen-main-backup-incr.service root root 0644
        rendered_file home/patroni/main/pg-2/hagen-main-backup-incr.timer /etc/systemd/system/hagen-main-backup-incr.timer root root 0644
        rendered_file home/patroni/main/pg-2/hagen-main-backup-server.service /etc/systemd/system/hagen-main-backup-server.service root root 0644
        rendered_file home/patroni/main/pg-2/hagen-main-etcd.service /etc/systemd/system/hagen-main-etcd.service root root 0644
        rendered_file home/patroni/main/pg-2/hagen-main-exporter.service /etc/systemd/system/hagen-main-exporter.service root root 0644
        rendered_file home/patroni/main/pg-2/hagen-main-haproxy.service /etc/systemd/system/hagen-main-haproxy.service root root 0644
        rendered_file home/patroni/main/pg-2/hagen-main-patroni.service /etc/systemd/system/hagen-main-patroni.service root root 0644
        rendered_file home/patroni/main/pg-2/hagen-main-pgbackrest-exporter.service /etc/systemd/system/hagen-main-pgbackrest-exporter.service root root 0644
        rendered_file home/patroni/main/pg-2/hagen-main-pgbouncer-exporter.service /etc/systemd/system/hagen-main-pgbouncer-exporter.service root root 0644
        rendered_file home/patroni/main/pg-2/hagen-main-pgbouncer.service /etc/systemd/system/hagen-main-pgbouncer.service root root 0644
        rendered_file home/patroni/main/pg-2/haproxy.cfg /etc/patroni/haproxy.cfg root root 0644
        rendered_file home/patroni/main/pg-2/hold-clients.sh /etc/patroni/hold-clients.sh root root 0755
        rendered_file home/patroni/main/pg-2/hold.sh /etc/patroni/hold.sh root root 0755
        rendered_file home/patroni/main/pg-2/login.sh /etc/patroni/login.sh root root 0755
        rendered_file home/patroni/main/pg-2/patroni.yml /etc/patroni/patroni.yml root root 0644
        rendered_file home/patroni/main/pg-2/pgbackrest.conf /etc/patroni/pgbackrest.conf root root 0644
        rendered_file home/patroni/main/pg-2/pgbouncer.ini /etc/patroni/pgbouncer.ini root root 0644
        rendered_file home/patroni/main/pg-2/post-init.sh /etc/patroni/post-init.sh root root 0755
        rendered_file home/patroni/main/pg-2/recover.sh /etc/patroni/recover.sh root root 0755
        rendered_file home/patroni/main/pg-2/rejoin-etcd.sh /etc/patroni/rejoin-etcd.sh root root 0755
        rendered_file home/patroni/main/pg-2/restart.sh /etc/patroni/restart.sh root root 0755
        rendered_file home/patroni/main/pg-2/settings.sh /etc/patroni/settings.sh root root 0755
        rendered_file home/patroni/main/pg-2/start-over.sh /etc/patroni/start-over.sh root root 0755
        rendered_file home/patroni/main/pg-2/upgrade-major.sh /etc/patroni/upgrade-major.sh root root 0755
    fi
    if step check; then
        first_boot /etc/patroni/first-boot.sh hagen-main-backup-server.service hagen-main-etcd.service hagen-main-haproxy.service hagen-main-patroni.service hagen-main-pgbouncer.service
    fi
    if step home/postgres/main/etcd; then
        etcd_member hagen-main-etcd.service '' '' /etc/patroni/etcd.yml /var/lib/etcd/hagen pg-2 https://10.0.2.11:2380 https://10.0.1.11:2379,https://10.0.2.11:2379,https://10.0.3.11:2379 --cacert=/etc/hagen/tls/ca.crt --cert=/etc/hagen/tls/tls.crt --key=/etc/hagen/tls/tls.key
    fi
    if step home/postgres/main/quorum; then
        etcd_quorum hagen-main-etcd.service '' '/etc/patroni/etcd.yml /etc/hagen/tls/ca.crt' https://10.0.2.11:2379 https://10.0.1.11:2379,https://10.0.2.11:2379,https://10.0.3.11:2379 --cacert=/etc/hagen/tls/ca.crt --cert=/etc/hagen/tls/tls.crt --key=/etc/hagen/tls/tls.key
    fi
    if step home/postgres/main/settings; then
        :
        early_settings hagen-main-patroni.service '' '' /etc/patroni
    fi
    if step home/postgres/main/patroni; then
        patroni_member hagen-main-patroni.service '/etc/patroni/patroni.yml /etc/hagen/tls/ca.crt /etc/hagen/tls/tls.crt /etc/hagen/tls/tls.key' /etc/patroni/main.env https://10.0.2.11:8008 /var/lib/postgresql/16/main
        harmless hagen-main-backup-server.service '/etc/patroni/pgbackrest.conf /etc/hagen/tls/ca.crt /etc/hagen/tls/tls.crt /etc/hagen/tls/tls.key' /etc/patroni/main.env
    fi
    if step home/postgres/main/routers; then
        serving hagen-main-haproxy.service '/etc/patroni/haproxy.cfg /etc/hagen/tls/ca.crt' ''
        serving hagen-main-pgbouncer.service '/etc/patroni/pgbouncer.ini /etc/patroni/userlist.txt /etc/hagen/tls/ca.crt /etc/hagen/tls/tls.crt /etc/hagen/tls/tls.key' ''
    fi
    if step home/postgres/main/upkeep; then
        exporter hagen-main-exporter.service '' /etc/patroni/main.env prometheus-postgres-exporter
        exporter hagen-main-pgbackrest-exporter.service '' /etc/patroni/main.env pgbackrest_exporter
        exporter hagen-main-pgbouncer-exporter.service '' /etc/patroni/main-pool.env pgbouncer_exporter
        backup_timer hagen-main-backup-full.timer '' '' https://10.0.2.11:8008
        harmless hagen-main-backup-incr.timer '' ''
    fi
    if step home/postgres/main/confirm; then
        :
        confirm_settings hagen-main-patroni.service '' '' /etc/patroni
    fi
    ;;
pg-3)
    is_this_machine 10.0.3.11
    if step prepare; then
        same_data hagen-main-patroni.service '' '' /etc/patroni/patroni.yml /var/lib/postgresql/16/main 16
        mask etcd haproxy patroni pgbouncer postgresql
        packages postgresql curl etcd-client etcd-server haproxy patroni pgbackrest pgbouncer postgresql-16 python3-etcd
        account etcd
        account postgres
        group hagen-tls etcd postgres
        directory /etc/hagen/tls root 0755
        directory /etc/patroni root 0755
        directory /var/lib/postgresql/16 postgres 0755
        keep_former_settings hagen-main-patroni.service '' '' /etc/patroni
    fi
    if step files; then
        keeps /etc/patroni/main.env .+
        keeps /etc/patroni/userlist.txt .+
        keeps /etc/patroni/main-pool.env .+
        keeps /etc/hagen/tls/ca.crt .+
        secret_file /etc/patroni/main.env root root 0600
        secret_file /etc/patroni/userlist.txt postgres root 0600
        secret_file /etc/patroni/main-pool.env root root 0600
        secret_file /etc/hagen/tls/ca.crt root root 0644
        secret_file /etc/hagen/tls/tls.crt root root 0644
        secret_file /etc/hagen/tls/tls.key root hagen-tls 0640
        rendered_file home/patroni/main/pg-3/backup-server.sh /etc/patroni/backup-server.sh root root 0755
        rendered_file home/patroni/main/pg-3/backup.sh /etc/patroni/backup.sh root root 0755
        rendered_file home/patroni/main/pg-3/etcd.yml /etc/patroni/etcd.yml root root 0644
        rendered_file home/patroni/main/pg-3/fetch-wal.sh /etc/patroni/fetch-wal.sh root root 0755
        rendered_file home/patroni/main/pg-3/first-boot.sh /etc/patroni/first-boot.sh root root 0755
        rendered_file home/patroni/main/pg-3/hagen-main-backup-full.service /etc/systemd/system/hagen-main-backup-full.service root root 0644
        rendered_file home/patroni/main/pg-3/hagen-main-backup-full.timer /etc/systemd/system/hagen-main-backup-full.timer root root 0644
        rendered_file home/patroni/main/pg-3/hagen-main-backup-incr.service /etc/systemd/system/hagen-main-backup-incr.service root root 0644
        rendered_file home/patroni/main/pg-3/hagen-main-backup-incr.timer /etc/systemd/system/hagen-main-backup-incr.timer root root 0644
        rendered_file home/patroni/main/pg-3/hagen-main-backup-server.service /etc/systemd/system/hagen-main-backup-server.service root root 0644
        rendered_file home/patroni/main/pg-3/hagen-main-backup-verify.service /etc/systemd/system/hagen-main-backup-verify.service root root 0644
        rendered_file home/patroni/main/pg-3/hagen-main-backup-verify.timer /etc/systemd/system/hagen-main-backup-verify.timer root root 0644
        rendered_file home/patroni/main/pg-3/hagen-main-etcd.service /etc/systemd/system/hagen-main-etcd.service root root 0644
        rendered_file home/patroni/main/pg-3/hagen-main-exporter.service /etc/systemd/system/hagen-main-exporter.service root root 0644
        rendered_file home/patroni/main/pg-3/hagen-main-haproxy.service /etc/systemd/system/hagen-main-haproxy.service root root 0644
        rendered_file home/patroni/main/pg-3/hagen-main-patroni.service /etc/systemd/system/hagen-main-patroni.service root root 0644
        rendered_file home/patroni/main/pg-3/hagen-main-pgbackrest-exporter.service /etc/systemd/system/hagen-main-pgbackrest-exporter.service root root 0644
        rendered_file home/patroni/main/pg-3/hagen-main-pgbouncer-exporter.service /etc/systemd/system/hagen-main-pgbouncer-exporter.service root root 0644
        rendered_file home/patroni/main/pg-3/hagen-main-pgbouncer.service /etc/systemd/system/hagen-main-pgbouncer.service root root 0644
        rendered_file home/patroni/main/pg-3/haproxy.cfg /etc/patroni/haproxy.cfg root root 0644
        rendered_file home/patroni/main/pg-3/hold-clients.sh /etc/patroni/hold-clients.sh root root 0755
        rendered_file home/patroni/main/pg-3/hold.sh /etc/patroni/hold.sh root root 0755
        rendered_file home/patroni/main/pg-3/login.sh /etc/patroni/login.sh root root 0755
        rendered_file home/patroni/main/pg-3/patroni.yml /etc/patroni/patroni.yml root root 0644
        rendered_file home/patroni/main/pg-3/pgbackrest.conf /etc/patroni/pgbackrest.conf root root 0644
        rendered_file home/patroni/main/pg-3/pgbouncer.ini /etc/patroni/pgbouncer.ini root root 0644
        rendered_file home/patroni/main/pg-3/post-init.sh /etc/patroni/post-init.sh root root 0755
        rendered_file home/patroni/main/pg-3/recover.sh /etc/patroni/recover.sh root root 0755
        rendered_file home/patroni/main/pg-3/rejoin-etcd.sh /etc/patroni/rejoin-etcd.sh root root 0755
        rendered_file home/patroni/main/pg-3/restart.sh /etc/patroni/restart.sh root root 0755
        rendered_file home/patroni/main/pg-3/settings.sh /etc/patroni/settings.sh root root 0755
        rendered_file home/patroni/main/pg-3/start-over.sh /etc/patroni/start-over.sh root root 0755
        rendered_file home/patroni/main/pg-3/upgrade-major.sh /etc/patroni/upgrade-major.sh root root 0755
        rendered_file home/patroni/main/pg-3/verify-backup.sh /etc/patroni/verify-backup.sh root root 0755
    fi
    if step check; then
        first_boot /etc/patroni/first-boot.sh hagen-main-backup-server.service hagen-main-etcd.service hagen-main-haproxy.service hagen-main-patroni.service hagen-main-pgbouncer.service
    fi
    if step home/postgres/main/etcd; then
        etcd_member hagen-main-etcd.service '' '' /etc/patroni/etcd.yml /var/lib/etcd/hagen pg-3 https://10.0.3.11:2380 https://10.0.1.11:2379,https://10.0.2.11:2379,https://10.0.3.11:2379 --cacert=/etc/hagen/tls/ca.crt --cert=/etc/hagen/tls/tls.crt --key=/etc/hagen/tls/tls.key
    fi
    if step home/postgres/main/quorum; then
        etcd_quorum hagen-main-etcd.service '' '/etc/patroni/etcd.yml /etc/hagen/tls/ca.crt' https://10.0.3.11:2379 https://10.0.1.11:2379,https://10.0.2.11:2379,https://10.0.3.11:2379 --cacert=/etc/hagen/tls/ca.crt --cert=/etc/hagen/tls/tls.crt --key=/etc/hagen/tls/tls.key
    fi
    if step home/postgres/main/settings; then
        :
        early_settings hagen-main-patroni.service '' '' /etc/patroni
    fi
    if step home/postgres/main/patroni; then
        patroni_member hagen-main-patroni.service '/etc/patroni/patroni.yml /etc/hagen/tls/ca.crt /etc/hagen/tls/tls.crt /etc/hagen/tls/tls.key' /etc/patroni/main.env https://10.0.3.11:8008 /var/lib/postgresql/16/main
        harmless hagen-main-backup-server.service '/etc/patroni/pgbackrest.conf /etc/hagen/tls/ca.crt /etc/hagen/tls/tls.crt /etc/hagen/tls/tls.key' /etc/patroni/main.env
    fi
    if step home/postgres/main/routers; then
        serving hagen-main-haproxy.service '/etc/patroni/haproxy.cfg /etc/hagen/tls/ca.crt' ''
        serving hagen-main-pgbouncer.service '/etc/patroni/pgbouncer.ini /etc/patroni/userlist.txt /etc/hagen/tls/ca.crt /etc/hagen/tls/tls.crt /etc/hagen/tls/tls.key' ''
    fi
    if step home/postgres/main/upkeep; then
        exporter hagen-main-exporter.service '' /etc/patroni/main.env prometheus-postgres-exporter
        exporter hagen-main-pgbackrest-exporter.service '' /etc/patroni/main.env pgbackrest_exporter
        exporter hagen-main-pgbouncer-exporter.service '' /etc/patroni/main-pool.env pgbouncer_exporter
        backup_timer hagen-main-backup-full.timer '' '' https://10.0.3.11:8008
        harmless hagen-main-backup-incr.timer '' ''
        harmless hagen-main-backup-verify.timer '' ''
    fi
    if step home/postgres/main/confirm; then
        :
        confirm_settings hagen-main-patroni.service '' '' /etc/patroni
    fi
    ;;
redis-1)
    is_this_machine 10.0.1.21
    if step prepare; then
        mask prometheus-redis-exporter redis-server
        packages distribution prometheus-redis-exporter redis-server redis-tools
        account redis
        directory /etc/hagen/redis-tls root 0755
        own_directory /etc/redis root 0755
        own_directory /var/lib/redis redis 0750
    fi
    if step files; then
        keeps /etc/redis/operator-password .+
        keeps /etc/redis/users.acl '#[0-9a-f]{64}|>[!-~]+'
        keeps /etc/redis/secrets.conf .+
        keeps /etc/redis/exporter.env .+
        keeps /etc/hagen/redis-tls/ca.crt .+
        secret_file /etc/redis/operator-password redis root 0600
        secret_file /etc/redis/users.acl redis root 0600
        secret_file /etc/redis/secrets.conf redis root 0600
        secret_file /etc/redis/exporter.env root root 0600
        secret_file /etc/hagen/redis-tls/ca.crt root root 0644
        secret_file /etc/hagen/redis-tls/tls.crt root root 0644
        secret_file /etc/hagen/redis-tls/tls.key redis root 0600
        rendered_file home/redis/sessions/redis-1/redis-sessions-exporter.service /etc/systemd/system/redis-sessions-exporter.service root root 0644
        rendered_file home/redis/sessions/redis-1/redis-sessions.service /etc/systemd/system/redis-sessions.service root root 0644
        rendered_file home/redis/sessions/redis-1/redis.conf /etc/redis/redis.conf root root 0644
        rendered_file home/redis/sessions/bootstrap.sh /etc/redis/bootstrap.sh root root 0755
        rendered_file home/redis/sessions/certificates.sh /etc/redis/certificates.sh root root 0755
        rendered_file home/redis/sessions/failback.sh /etc/redis/failback.sh root root 0755
        rendered_file home/redis/sessions/prepare.sh /etc/redis/prepare.sh root root 0755
        rendered_file home/redis/sessions/reshard.sh /etc/redis/reshard.sh root root 0755
        rendered_file home/redis/sessions/restart.sh /etc/redis/restart.sh root root 0755
        rendered_file home/redis/sessions/sysctl.conf /etc/sysctl.d/60-hagen-redis.conf root root 0644
    fi
    if step check; then
        kernel /etc/sysctl.d/60-hagen-redis.conf
    fi
    if step home/redis/sessions/nodes; then
        redis_member redis-sessions.service '' '/etc/redis/redis.conf /etc/redis/users.acl /etc/redis/secrets.conf' /etc/redis /etc/redis/operator-password redis redis-1
    fi
    if step home/redis/sessions/layout; then
        redis_layout redis-sessions.service '/etc/hagen/redis-tls/ca.crt /etc/hagen/redis-tls/tls.crt /etc/hagen/redis-tls/tls.key' '' /etc/redis /etc/redis/operator-password redis
    fi
    if step home/redis/sessions/upkeep; then
        exporter redis-sessions-exporter.service '' '/etc/redis/exporter.env /etc/hagen/redis-tls/ca.crt /etc/hagen/redis-tls/tls.crt /etc/hagen/redis-tls/tls.key' prometheus-redis-exporter
    fi
    ;;
redis-2)
    is_this_machine 10.0.2.21
    if step prepare; then
        mask prometheus-redis-exporter redis-server
        packages distribution prometheus-redis-exporter redis-server redis-tools
        account redis
        directory /etc/hagen/redis-tls root 0755
        own_directory /etc/redis root 0755
        own_directory /var/lib/redis redis 0750
    fi
    if step files; then
        keeps /etc/redis/operator-password .+
        keeps /etc/redis/users.acl '#[0-9a-f]{64}|>[!-~]+'
        keeps /etc/redis/secrets.conf .+
        keeps /etc/redis/exporter.env .+
        keeps /etc/hagen/redis-tls/ca.crt .+
        secret_file /etc/redis/operator-password redis root 0600
        secret_file /etc/redis/users.acl redis root 0600
        secret_file /etc/redis/secrets.conf redis root 0600
        secret_file /etc/redis/exporter.env root root 0600
        secret_file /etc/hagen/redis-tls/ca.crt root root 0644
        secret_file /etc/hagen/redis-tls/tls.crt root root 0644
        secret_file /etc/hagen/redis-tls/tls.key redis root 0600
        rendered_file home/redis/sessions/redis-2/redis-sessions-exporter.service /etc/systemd/system/redis-sessions-exporter.service root root 0644
        rendered_file home/redis/sessions/redis-2/redis-sessions.service /etc/systemd/system/redis-sessions.service root root 0644
        rendered_file home/redis/sessions/redis-2/redis.conf /etc/redis/redis.conf root root 0644
        rendered_file home/redis/sessions/bootstrap.sh /etc/redis/bootstrap.sh root root 0755
        rendered_file home/redis/sessions/certificates.sh /etc/redis/certificates.sh root root 0755
        rendered_file home/redis/sessions/failback.sh /etc/redis/failback.sh root root 0755
        rendered_file home/redis/sessions/prepare.sh /etc/redis/prepare.sh root root 0755
        rendered_file home/redis/sessions/reshard.sh /etc/redis/reshard.sh root root 0755
        rendered_file home/redis/sessions/restart.sh /etc/redis/restart.sh root root 0755
        rendered_file home/redis/sessions/sysctl.conf /etc/sysctl.d/60-hagen-redis.conf root root 0644
    fi
    if step check; then
        kernel /etc/sysctl.d/60-hagen-redis.conf
    fi
    if step home/redis/sessions/nodes; then
        redis_member redis-sessions.service '' '/etc/redis/redis.conf /etc/redis/users.acl /etc/redis/secrets.conf' /etc/redis /etc/redis/operator-password redis redis-2
    fi
    if step home/redis/sessions/upkeep; then
        exporter redis-sessions-exporter.service '' '/etc/redis/exporter.env /etc/hagen/redis-tls/ca.crt /etc/hagen/redis-tls/tls.crt /etc/hagen/redis-tls/tls.key' prometheus-redis-exporter
    fi
    ;;
redis-3)
    is_this_machine 10.0.3.21
    if step prepare; then
        mask prometheus-redis-exporter redis-server
        packages distribution prometheus-redis-exporter redis-server redis-tools
        account redis
        directory /etc/hagen/redis-tls root 0755
        own_directory /etc/redis root 0755
        own_directory /var/lib/redis redis 0750
    fi
    if step files; then
        keeps /etc/redis/operator-password .+
        keeps /etc/redis/users.acl '#[0-9a-f]{64}|>[!-~]+'
        keeps /etc/redis/secrets.conf .+
        keeps /etc/redis/exporter.env .+
        keeps /etc/hagen/redis-tls/ca.crt .+
        secret_file /etc/redis/operator-password redis root 0600
        secret_file /etc/redis/users.acl redis root 0600
        secret_file /etc/redis/secrets.conf redis root 0600
        secret_file /etc/redis/exporter.env root root 0600
        secret_file /etc/hagen/redis-tls/ca.crt root root 0644
        secret_file /etc/hagen/redis-tls/tls.crt root root 0644
        secret_file /etc/hagen/redis-tls/tls.key redis root 0600
        rendered_file home/redis/sessions/redis-3/redis-sessions-exporter.service /etc/systemd/system/redis-sessions-exporter.service root root 0644
        rendered_file home/redis/sessions/redis-3/redis-sessions.service /etc/systemd/system/redis-sessions.service root root 0644
        rendered_file home/redis/sessions/redis-3/redis.conf /etc/redis/redis.conf root root 0644
        rendered_file home/redis/sessions/bootstrap.sh /etc/redis/bootstrap.sh root root 0755
        rendered_file home/redis/sessions/certificates.sh /etc/redis/certificates.sh root root 0755
        rendered_file home/redis/sessions/failback.sh /etc/redis/failback.sh root root 0755
        rendered_file home/redis/sessions/prepare.sh /etc/redis/prepare.sh root root 0755
        rendered_file home/redis/sessions/reshard.sh /etc/redis/reshard.sh root root 0755
        rendered_file home/redis/sessions/restart.sh /etc/redis/restart.sh root root 0755
        rendered_file home/redis/sessions/sysctl.conf /etc/sysctl.d/60-hagen-redis.conf root root 0644
    fi
    if step check; then
        kernel /etc/sysctl.d/60-hagen-redis.conf
    fi
    if step home/redis/sessions/nodes; then
        redis_member redis-sessions.service '' '/etc/redis/redis.conf /etc/redis/users.acl /etc/redis/secrets.conf' /etc/redis /etc/redis/operator-password redis redis-3
    fi
    if step home/redis/sessions/upkeep; then
        exporter redis-sessions-exporter.service '' '/etc/redis/exporter.env /etc/hagen/redis-tls/ca.crt /etc/hagen/redis-tls/tls.crt /etc/hagen/redis-tls/tls.key' prometheus-redis-exporter
    fi
    ;;
redis-5)
    is_this_machine 10.0.2.22
    if step prepare; then
        mask prometheus-redis-exporter redis-server
        packages distribution prometheus-redis-exporter redis-server redis-tools
        account redis
        directory /etc/hagen/redis-tls root 0755
        own_directory /etc/redis root 0755
        own_directory /var/lib/redis redis 0750
    fi
    if step files; then
        keeps /etc/redis/operator-password .+
        keeps /etc/redis/users.acl '#[0-9a-f]{64}|>[!-~]+'
        keeps /etc/redis/secrets.conf .+
        keeps /etc/redis/exporter.env .+
        keeps /etc/hagen/redis-tls/ca.crt .+
        secret_file /etc/redis/operator-password redis root 0600
        secret_file /etc/redis/users.acl redis root 0600
        secret_file /etc/redis/secrets.conf redis root 0600
        secret_file /etc/redis/exporter.env root root 0600
        secret_file /etc/hagen/redis-tls/ca.crt root root 0644
        secret_file /etc/hagen/redis-tls/tls.crt root root 0644
        secret_file /etc/hagen/redis-tls/tls.key redis root 0600
        rendered_file home/redis/sessions/redis-5/redis-sessions-exporter.service /etc/systemd/system/redis-sessions-exporter.service root root 0644
        rendered_file home/redis/sessions/redis-5/redis-sessions.service /etc/systemd/system/redis-sessions.service root root 0644
        rendered_file home/redis/sessions/redis-5/redis.conf /etc/redis/redis.conf root root 0644
        rendered_file home/redis/sessions/bootstrap.sh /etc/redis/bootstrap.sh root root 0755
        rendered_file home/redis/sessions/certificates.sh /etc/redis/certificates.sh root root 0755
        rendered_file home/redis/sessions/failback.sh /etc/redis/failback.sh root root 0755
        rendered_file home/redis/sessions/prepare.sh /etc/redis/prepare.sh root root 0755
        rendered_file home/redis/sessions/reshard.sh /etc/redis/reshard.sh root root 0755
        rendered_file home/redis/sessions/restart.sh /etc/redis/restart.sh root root 0755
        rendered_file home/redis/sessions/sysctl.conf /etc/sysctl.d/60-hagen-redis.conf root root 0644
    fi
    if step check; then
        kernel /etc/sysctl.d/60-hagen-redis.conf
    fi
    if step home/redis/sessions/nodes; then
        redis_member redis-sessions.service '' '/etc/redis/redis.conf /etc/redis/users.acl /etc/redis/secrets.conf' /etc/redis /etc/redis/operator-password redis redis-5
    fi
    if step home/redis/sessions/upkeep; then
        exporter redis-sessions-exporter.service '' '/etc/redis/exporter.env /etc/hagen/redis-tls/ca.crt /etc/hagen/redis-tls/tls.crt /etc/hagen/redis-tls/tls.key' prometheus-redis-exporter
    fi
    ;;
redis-6)
    is_this_machine 10.0.3.22
    if step prepare; then
        mask prometheus-redis-exporter redis-server
        packages distribution prometheus-redis-exporter redis-server redis-tools
        account redis
        directory /etc/hagen/redis-tls root 0755
        own_directory /etc/redis root 0755
        own_directory /var/lib/redis redis 0750
    fi
    if step files; then
        keeps /etc/redis/operator-password .+
        keeps /etc/redis/users.acl '#[0-9a-f]{64}|>[!-~]+'
        keeps /etc/redis/secrets.conf .+
        keeps /etc/redis/exporter.env .+
        keeps /etc/hagen/redis-tls/ca.crt .+
        secret_file /etc/redis/operator-password redis root 0600
        secret_file /etc/redis/users.acl redis root 0600
        secret_file /etc/redis/secrets.conf redis root 0600
        secret_file /etc/redis/exporter.env root root 0600
        secret_file /etc/hagen/redis-tls/ca.crt root root 0644
        secret_file /etc/hagen/redis-tls/tls.crt root root 0644
        secret_file /etc/hagen/redis-tls/tls.key redis root 0600
        rendered_file home/redis/sessions/redis-6/redis-sessions-exporter.service /etc/systemd/system/redis-sessions-exporter.service root root 0644
        rendered_file home/redis/sessions/redis-6/redis-sessions.service /etc/systemd/system/redis-sessions.service root root 0644
        rendered_file home/redis/sessions/redis-6/redis.conf /etc/redis/redis.conf root root 0644
        rendered_file home/redis/sessions/bootstrap.sh /etc/redis/bootstrap.sh root root 0755
        rendered_file home/redis/sessions/certificates.sh /etc/redis/certificates.sh root root 0755
        rendered_file home/redis/sessions/failback.sh /etc/redis/failback.sh root root 0755
        rendered_file home/redis/sessions/prepare.sh /etc/redis/prepare.sh root root 0755
        rendered_file home/redis/sessions/reshard.sh /etc/redis/reshard.sh root root 0755
        rendered_file home/redis/sessions/restart.sh /etc/redis/restart.sh root root 0755
        rendered_file home/redis/sessions/sysctl.conf /etc/sysctl.d/60-hagen-redis.conf root root 0644
    fi
    if step check; then
        kernel /etc/sysctl.d/60-hagen-redis.conf
    fi
    if step home/redis/sessions/nodes; then
        redis_member redis-sessions.service '' '/etc/redis/redis.conf /etc/redis/users.acl /etc/redis/secrets.conf' /etc/redis /etc/redis/operator-password redis redis-6
    fi
    if step home/redis/sessions/upkeep; then
        exporter redis-sessions-exporter.service '' '/etc/redis/exporter.env /etc/hagen/redis-tls/ca.crt /etc/hagen/redis-tls/tls.crt /etc/hagen/redis-tls/tls.key' prometheus-redis-exporter
    fi
    ;;
redis-4)
    is_this_machine 10.0.1.22
    if step prepare; then
        mask prometheus-redis-exporter redis-server
        packages distribution prometheus-redis-exporter redis-server redis-tools
        account redis
        directory /etc/hagen/redis-tls root 0755
        own_directory /etc/redis root 0755
        own_directory /var/lib/redis redis 0750
    fi
    if step files; then
        keeps /etc/redis/operator-password .+
        keeps /etc/redis/users.acl '#[0-9a-f]{64}|>[!-~]+'
        keeps /etc/redis/secrets.conf .+
        keeps /etc/redis/exporter.env .+
        keeps /etc/hagen/redis-tls/ca.crt .+
        secret_file /etc/redis/operator-password redis root 0600
        secret_file /etc/redis/users.acl redis root 0600
        secret_file /etc/redis/secrets.conf redis root 0600
        secret_file /etc/redis/exporter.env root root 0600
        secret_file /etc/hagen/redis-tls/ca.crt root root 0644
        secret_file /etc/hagen/redis-tls/tls.crt root root 0644
        secret_file /etc/hagen/redis-tls/tls.key redis root 0600
        rendered_file home/redis/sessions/redis-4/redis-sessions-exporter.service /etc/systemd/system/redis-sessions-exporter.service root root 0644
        rendered_file home/redis/sessions/redis-4/redis-sessions.service /etc/systemd/system/redis-sessions.service root root 0644
        rendered_file home/redis/sessions/redis-4/redis.conf /etc/redis/redis.conf root root 0644
        rendered_file home/redis/sessions/bootstrap.sh /etc/redis/bootstrap.sh root root 0755
        rendered_file home/redis/sessions/certificates.sh /etc/redis/certificates.sh root root 0755
        rendered_file home/redis/sessions/failback.sh /etc/redis/failback.sh root root 0755
        rendered_file home/redis/sessions/prepare.sh /etc/redis/prepare.sh root root 0755
        rendered_file home/redis/sessions/reshard.sh /etc/redis/reshard.sh root root 0755
        rendered_file home/redis/sessions/restart.sh /etc/redis/restart.sh root root 0755
        rendered_file home/redis/sessions/sysctl.conf /etc/sysctl.d/60-hagen-redis.conf root root 0644
    fi
    if step check; then
        kernel /etc/sysctl.d/60-hagen-redis.conf
    fi
    if step home/redis/sessions/nodes; then
        redis_member redis-sessions.service '' '/etc/redis/redis.conf /etc/redis/users.acl /etc/redis/secrets.conf' /etc/redis /etc/redis/operator-password redis redis-4
    fi
    if step home/redis/sessions/upkeep; then
        exporter redis-sessions-exporter.service '' '/etc/redis/exporter.env /etc/hagen/redis-tls/ca.crt /etc/hagen/redis-tls/tls.crt /etc/hagen/redis-tls/tls.key' prometheus-redis-exporter
    fi
    ;;
*) misused "there is no machine $machine" ;;
esac
"$found" || misused "$machine has no step $only"
[ -n "$only" ] || echo "$machine: done"
