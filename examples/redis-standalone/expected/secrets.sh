#!/usr/bin/env bash
# Creates the Kubernetes Secrets that this output needs, and lists the values that only you can provide.
#
#   secrets.sh --apply [DIRECTORY]   puts the missing keys into the cluster of each region
#   secrets.sh DIRECTORY             only writes DIRECTORY/REGION/SECRET.yaml, for kubectl apply or SOPS
#   secrets.sh --list                prints every key and its source
#
#   --context REGION=NAME   uses this kubectl context instead of the region's kubeContext
#   --skip REGION           leaves out an unreachable region; values that it may have are not generated
#   --offline               reads no cluster: you confirm that DIRECTORY has every value that exists
#   --hosts DIR             reads the values of datastores on hosts from the directory of global/machines/secrets.sh
#   --new SECRET[/KEY]      generates a missing value although data or another system may depend on an earlier one
#   --renew                 signs the script's own certificates again if they expire within 60 days or lack a name
#   --dry-run               says what would change, and changes nothing
#
# To provide the key access-key of the Secret backup-store, export SECRET_BACKUP_STORE_ACCESS_KEY, or set
# SECRET_BACKUP_STORE_ACCESS_KEY_FILE to the path of a file.
#
# You can run it again at any time. It first reads the clusters and DIRECTORY, and keeps every password and key.
# Exit status 0: every key has a value. 1: failed, or keys are missing. 2: wrong usage. 3: refused, and nothing changed.
set -euo pipefail
# A trace would print the values.
set +x
shopt -s nullglob dotglob
umask 077
export LC_ALL=C
unset CDPATH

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

# --- The system

describe_system() {
    system notes original
    region home ''
    secret backups Opaque pods
    key backups/id provided home 'backup destination store: the access key'
    key backups/secret provided home 'backup destination store: the secret key'
    secret redis-jobs Opaque pods
    key redis-jobs/app-password generated home 'Redis jobs: the password of the services; it is part of a URL, so use only letters, digits and hyphens'
    key redis-jobs/monitor-password generated home 'Redis jobs: the password of the metrics exporter'
    key redis-jobs/operator-password generated home 'Redis jobs: the password of jobs and administrators'
    key redis-jobs/users.acl derived home 'Redis jobs: the users (ACL) with the hashes of their passwords'
    secret redis-pages Opaque pods
    key redis-pages/app-password generated home 'Redis pages: the password of the services; it is part of a URL, so use only letters, digits and hyphens'
    key redis-pages/monitor-password generated home 'Redis pages: the password of the metrics exporter'
    key redis-pages/operator-password generated home 'Redis pages: the password of jobs and administrators'
    key redis-pages/users.acl derived home 'Redis pages: the users (ACL) with the hashes of their passwords'
}

fill_keys() {
    :
    provided backups/id any
    provided backups/secret any
    password redis-jobs/app-password any redis-jobs
    password redis-jobs/monitor-password any redis-jobs
    password redis-jobs/operator-password any redis-jobs
    password redis-pages/app-password any redis-pages
    password redis-pages/monitor-password any redis-pages
    password redis-pages/operator-password any redis-pages
    redis_users redis-jobs/users.acl jobs redis-jobs/app-password redis-jobs/operator-password redis-jobs/monitor-password
    redis_users redis-pages/users.acl pages redis-pages/app-password redis-pages/operator-password redis-pages/monitor-password
}

# --- Options and the inventory

fail() { printf '%s: %s\n' "${0##*/}" "$*" >&2; exit 1; }
refuse() { printf '%s: refused, and changed nothing: %s\n' "${0##*/}" "$*" >&2; exit 3; }
note() { printf 'note: %s\n' "$*" >>"$work/notes"; }

# contains LIST WORD
contains() { [[ " $1 " == *" $2 "* ]]; }

apply=false
dry=false
list=false
offline=false
renew=false
manifests=
hosts=
skipped=
confirmed=
contexts=()

parse_options() {
    while [ $# -gt 0 ]; do
        case $1 in
            --context | --skip | --hosts | --new) [[ ${2:-} == [!-]* ]] || misused "$1 needs a value" ;;
        esac
        case $1 in
            --apply) apply=true ;;
            --dry-run) dry=true ;;
            --list) list=true ;;
            --offline) offline=true ;;
            --renew) renew=true ;;
            --context) contexts+=("$2"); shift ;;
            --skip) skipped="$skipped $2"; shift ;;
            --hosts) hosts=$2; shift ;;
            --new) confirmed="$confirmed $2"; shift ;;
            -* | '') misused "unknown argument ${1%%=*}" ;;
            *) [ -z "$manifests" ] || misused 'expected one directory'; manifests=$1 ;;
        esac
        shift
    done
    "$apply" || "$list" || [ -n "$manifests" ] || misused 'pass --apply, a directory for the manifests, or both'
    if "$apply" && "$offline"; then misused '--apply needs the clusters, so it excludes --offline'; fi
}

all_regions=
# The regions that are not skipped, the primary first.
regions=
# The Secrets, in the order in which they are stored.
secrets=

# system NAMESPACE HISTORY: HISTORY is "recovered" if the data may be older than the clusters.
system() {
    namespace=$1
    history=$2
}

# region NAME CONTEXT
region() {
    all_regions="${all_regions:+$all_regions }$1"
    contains "$skipped" "$1" || regions="${regions:+$regions }$1"
    printf %s "$2" >"$work/contexts/$1"
}

# secret NAME TYPE READER: READER is "cloudnative-pg" if that operator must notice a change.
secret() {
    secrets="$secrets $1"
    mkdir "$work/keys/$1"
    echo "$2 $3" >"$work/secrets/$1"
}

# key SECRET/KEY SOURCE REGIONS DESCRIPTION
key() {
    printf '%s\n' "$3" "$2" "$4" >"$work/keys/$1"
    if "$list"; then printf '%-10s  %-44s  %s\n' "$2" "$1" "$4"; fi
}

# whole_secret NAME REGIONS: a Secret of the user, which only has to exist.
whole_secrets=
whole_secret() {
    local region
    for region in $2; do whole_secrets="$whole_secrets $region/$1"; done
    if "$list"; then printf '%-10s  %-44s  %s\n' provided "$1" 'the whole Secret, which this script never writes'; fi
}

check_options() {
    local pair name
    for pair in ${contexts[@]+"${contexts[@]}"}; do
        [[ $pair == *=* ]] || pair="$all_regions=$pair"
        [ -f "$work/contexts/${pair%%=*}" ] || misused "--context needs REGION=NAME, with one of: $all_regions"
        printf %s "${pair#*=}" >"$work/contexts/${pair%%=*}"
    done
    for name in $skipped; do
        contains "$all_regions" "$name" || misused "--skip needs one of: $all_regions"
    done
    [ -n "$regions" ] || misused '--skip leaves no region'
    for name in $confirmed; do
        [ -e "$work/keys/$name" ] || misused '--new needs a Secret or a key that --list prints'
    done

    command -v openssl >/dev/null || fail 'openssl is not installed'
    [ -z "$hosts" ] || [ -d "$hosts/passwords" ] || fail "$hosts is not a directory of global/machines/secrets.sh"
    if [ -n "$manifests" ]; then
        for name in $regions; do require_outside_output "$manifests/$name"; done
    fi
}

# Sets $output to the directory of this script, also if it was started through a symbolic link.
find_output() {
    local script=$0 target
    while [ -L "$script" ]; do
        target=$(readlink "$script")
        [[ $target == /* ]] || target=$(dirname "$script")/$target
        script=$target
    done
    output=$(cd -P "$(dirname "$script")" && pwd)
}

# require_outside_output PATH: rendered output is committed and published. PATH need not exist yet.
require_outside_output() {
    local path=$1
    while [ ! -d "$path" ]; do
        if [ -e "$path" ] || [ -L "$path" ] || [[ $path == */.. ]]; then refuse "$path is not a directory"; fi
        path=$(dirname "$path")
    done
    path=$(cd -P "$path" && pwd)
    while [ -n "$path" ]; do
        if [ "$path" -ef "$output" ] || [ -e "$path/hagen.lock.json" ]; then
            refuse "$1 is inside the rendered output $path. Use a directory outside it"
        fi
        path=${path%/*}
    done
}

# --- Reading what exists
#
# Values stay in base64, one in each file:
#   $work/cluster/REGION/SECRET/data/KEY    what the cluster has, beside the whole object in "yaml"
#   $work/manifest/REGION/SECRET/data/KEY   the same for DIRECTORY
#   $work/values/REGION/SECRET/KEY          both together, and what this run adds

# kube REGION ARGUMENT…
kube() {
    kubectl --context "$(cat "$work/contexts/$1")" --namespace "$namespace" --request-timeout=30s "${@:2}" 2>"$work/error"
}

# The last error of kubectl, up to where it might quote an object.
kube_error() { sed -n '$p' "$work/error" | sed 's/[[{].*//'; }

unreadable() {
    refuse "cannot read the region $1, which may have values already: $(kube_error)
Pass --skip $1 to go on without it. If nothing is deployed yet, --offline DIRECTORY needs no cluster."
}

# unpack PLACE SECRET: splits PLACE/yaml into PLACE/data/KEY. It reads the layout that kubectl, SOPS and this script
# write, and fails on any other, because a key that it overlooked would be generated again.
unpack() {
    mkdir "$1/data"
    tr -d "\"'\r" <"$1/yaml" | PLACE=$1 awk -v name="$2" -v wanted_namespace="$namespace" '
        /^ *(#|$)/ { next }
        /^[^ ]/ {
            section = $1
            if (seen[section]++ || section !~ /^(---|(apiVersion|kind|metadata|type|immutable|data):)$/) unknown = 1
            if (section == "data:" && NF > 1) unknown = 1
            next
        }
        section == "metadata:" && $1 == "name:" && $2 == name { has_name = 1 }
        section == "metadata:" && $1 == "namespace:" && $2 == wanted_namespace { has_namespace = 1 }
        section == "data:" {
            if (NF > 2 || $1 !~ /^[-._A-Za-z0-9]+:$/ || $2 !~ "^[A-Za-z0-9+/=]*$") { unknown = 1; next }
            file = ENVIRON["PLACE"] "/data/" substr($1, 1, length($1) - 1)
            printf "%s", $2 >file
            close(file)
        }
        END { exit unknown || !has_name || !has_namespace }'
}

read_clusters() {
    local region name
    if "$offline"; then return; fi
    command -v kubectl >/dev/null || refuse 'kubectl is not installed. If nothing is deployed yet, pass --offline DIRECTORY'
    for region in $regions; do
        choose_context "$region"
        echo "$region: reading the namespace $namespace in the context $(cat "$work/contexts/$region")"
        read_users_of_secrets "$region" >"$work/in-use/$region"
        for name in $secrets; do read_secret "$region" "$name"; done
    done
}

choose_context() {
    if [ -s "$work/contexts/$1" ]; then return; fi
    [ "$all_regions" = "$1" ] || misused "the region $1 has no kubeContext: pass --context $1=NAME, or --offline"
    kubectl config current-context >"$work/contexts/$1" 2>"$work/error" || unreadable "$1"
}

# Prints "data/NAME" for each datastore with a PVC, and "mounted/NAME" for each Secret that a running pod mounts.
read_users_of_secrets() {
    local owners='data/{.metadata.labels.app\.kubernetes\.io/instance} data/{.metadata.labels.cnpg\.io/cluster} '
    local mounted name
    kube "$1" get persistentvolumeclaims --output="jsonpath={range .items[*]}$owners{end}" || unreadable "$1"
    mounted=$(kube "$1" get pods --field-selector=status.phase=Running \
        --output='jsonpath={.items[*].spec.volumes[*].secret.secretName}') || unreadable "$1"
    for name in $mounted; do printf ' mounted/%s' "$name"; done
}

# read_secret REGION SECRET
read_secret() {
    local place=$work/cluster/$1/$2
    kube "$1" get secret "$2" --ignore-not-found --output=yaml >"$work/found" || unreadable "$1"
    [ -s "$work/found" ] || return 0

    mkdir -p "$place" "$work/values/$1"
    mv "$work/found" "$place/yaml"
    unpack "$place" "$2" || refuse "cannot understand what kubectl prints for the Secret $2 in $1"
    cp -R "$place/data" "$work/values/$1/$2"
    if grep -qE '^ +(ownerReferences|cert-manager.io/certificate-name|reconcile.external-secrets.io/data-hash):' "$place/yaml"; then
        touch "$place/owned"
    fi
}

# is_owned REGION SECRET: whether a controller or the user writes the Secret, so that the script leaves it alone.
is_owned() { [ -e "$work/cluster/$1/$2/owned" ] || contains "$whole_secrets" "$1/$2"; }

# Regions that are skipped, renamed or lost count too: their manifests may be the last copy of a value.
read_manifests() {
    local file
    [ -d "$manifests" ] || return 0
    for file in "$manifests" "$manifests"/[!.]*/; do
        if [ ! -r "$file" ] || [ ! -x "$file" ]; then refuse "cannot read $file"; fi
    done
    for file in "$manifests"/[!.]*.yaml "$manifests"/[!.]*/[!.]*; do
        [ "${file##*/}" = kustomization.yaml ] || read_manifest "$file"
    done
}

read_manifest() {
    local path=${1#"$manifests"/} value key
    local region=${path%/*} name=${path#*/}
    name=${name%.yaml}
    local place=$work/manifest/$region/$name values=$work/values/$region/$name
    if [ ! -f "$1" ] || [ -L "$1" ] || [[ ! $path =~ ^[-a-z0-9]+/[-.a-z0-9]+\.yaml$ ]]; then
        refuse "$1 is not a regular file named REGION/SECRET.yaml. Use a directory that has only these manifests"
    fi

    mkdir -p "$place" "$values"
    if grep -q '^sops:' "$1"; then
        touch "$place/encrypted"
        sops --decrypt "$1" >"$place/yaml" 2>/dev/null ||
            refuse "$1 is encrypted, and 'sops --decrypt' fails on it. Install sops, and give it your key"
    else
        cp "$1" "$place/yaml"
    fi
    unpack "$place" "$name" ||
        refuse "$1 is not the Secret $name of the namespace $namespace, with one 'KEY: BASE64' on each line under 'data'"

    for value in "$place"/data/*; do
        key=${value##*/}
        if [ ! -e "$values/$key" ]; then
            is_owned "$region" "$name" || cp "$value" "$values/$key"
        # Lists of users are compared later, when both follow the blueprint.
        elif ! cmp -s "$value" "$values/$key" && ! grep -qsx derived "$work/keys/$name/$key"; then
            refuse_stale_manifest "$region" "$name/$key"
        fi
    done
}

# refuse_stale_manifest REGION SECRET/KEY
refuse_stale_manifest() {
    refuse "$2 differs between the cluster of $1 and $manifests/$1/${2%/*}.yaml.
If the cluster is right, move the file out of $manifests. If the file is right, apply it yourself."
}

# --- Passwords and provided values. An ID is SECRET/KEY.

encode() { openssl base64 -A; }
decode() { openssl base64 -d -A <"$1"; }

# has REGION ID
has() { [ -e "$work/values/$1/$2" ]; }

# value_of REGION ID
value_of() { decode "$work/values/$1/$2"; }

# put REGION ID FILE HOW: takes the value from FILE, in base64.
put() {
    mkdir -p "$work/values/$1/${2%/*}"
    cp "$3" "$work/values/$1/$2"
    echo "$1: $2: $4" >>"$work/changes"
}

# The regions that need a key, and in which the script may write it.
regions_of() {
    local wanted region
    [ -e "$work/keys/$1" ] || return 0
    read -r wanted <"$work/keys/$1"
    for region in $wanted; do
        if contains "$regions" "$region" && ! is_owned "$region" "${1%/*}"; then echo "$region"; fi
    done
}

regions_without() {
    local region
    for region in $(regions_of "$1"); do has "$region" "$1" || echo "$region"; done
}

# fill ID FILE HOW: gives the value to the regions that lack one.
fill() {
    local region
    for region in $(regions_without "$1"); do put "$region" "$@"; done
}

# find_value ID: sets $holder to a region that has the key, and $dissenter to one that has another value.
find_value() {
    local region
    holder=
    dissenter=
    for region in $regions "$work"/values/*; do
        region=${region##*/}
        has "$region" "$1" || continue
        holder=${holder:-$region}
        [ "$region" = "$holder" ] || cmp -s "$work/values/$holder/$1" "$work/values/$region/$1" || dissenter=$region
    done
}

copy_from_holder() { fill "$1" "$work/values/$holder/$1" "copied from $holder"; }

require_agreement() {
    [ -z "$dissenter" ] || refuse "$1 must be the same in all regions, but it differs between $holder and $dissenter.
Find out which value the datastore and its backups use, and correct the other."
}

variable_of() { printf 'SECRET_%s' "$1" | tr '[:lower:]' '[:upper:]' | tr -c 'A-Z0-9' _; }

# Editors end a file with a line break, which is not part of a value of one line. Other files stay as they are.
encode_file() {
    cat <"$1" >"$work/raw" || fail "cannot read $1"
    if [ "$(grep -ac '' "$work/raw")" = 1 ] && ! grep -aq '[^[:print:][:space:]'$'\x80-\xff'']' "$work/raw"; then
        tr -d '\r\n' <"$work/raw" | sed $'s/^\xef\xbb\xbf//' | tr -d '\n' | encode
    else
        encode <"$work/raw"
    fi
}

take_given_values() {
    local file id
    for file in "$work"/keys/*/*; do
        id=${file#"$work"/keys/}
        take_variable "$id"
        if [ -n "$hosts" ] && [ -s "$hosts/passwords/$id" ]; then
            encode_file "$hosts/passwords/$id" >"$work/value"
            take_value "$id" "$hosts/passwords/$id"
        fi
    done
}

take_variable() {
    local variable file_variable
    variable=$(variable_of "$1")
    file_variable=${variable}_FILE
    if [ -n "${!file_variable:-}" ]; then
        [ -z "${!variable:-}" ] || misused "both $variable and $file_variable are set"
        variable=$file_variable
        # The message omits the path, which may be the value itself by mistake.
        [ -r "${!variable}" ] || fail "$variable is not the path of a readable file"
        encode_file "${!variable}" >"$work/value"
    elif [ -n "${!variable:-}" ]; then
        printf %s "${!variable}" | encode >"$work/value"
    else
        return 0
    fi

    [ ! -e "$work/variables/$variable" ] ||
        refuse "$variable stands for both $1 and $(cat "$work/variables/$variable"). Rename one key in the blueprint"
    echo "$1" >"$work/variables/$variable"
    take_value "$1" "$variable"
}

# take_value ID ORIGIN: takes $work/value. To ignore a value in silence would look like a successful change.
take_value() {
    local region
    [ -s "$work/value" ] || fail "the value from $2 is empty"
    [ -n "$(regions_of "$1")" ] || return 0
    fill "$1" "$work/value" "taken from $2"
    for region in $(regions_of "$1"); do
        if cmp -s "$work/value" "$work/values/$region/$1"; then return; fi
    done
    refuse "$1 exists, and $2 has another value. This script replaces no value: edit the Secret, or remove its key first"
}

is_confirmed() { contains "$confirmed" "$1" || contains "$confirmed" "${1%/*}"; }

# doubt ID REASON: the run will refuse, unless --new names the key.
doubt() { is_confirmed "$1" || echo "  $1: $2" >>"$work/doubts"; }

refuse_doubts() {
    [ -s "$work/doubts" ] || return 0
    refuse "these keys are missing, but an earlier value may be in use:
$(awk '!seen[$1]++' "$work/doubts")
Pass the DIRECTORY that has them, or set their variables (see --help). If nothing depends on an earlier value, pass:
 $(awk -F '[ :]+' '!seen[$2]++ { printf " --new %s", $2 }' "$work/doubts")"
}

# is_in_use REGION WORD: see read_users_of_secrets.
is_in_use() { [ -s "$work/in-use/$1" ] && contains "$(cat "$work/in-use/$1")" "$2"; }

# doubt_if_deployed ID REGIONS DATASTORES
doubt_if_deployed() {
    local region datastore
    for region in $2; do
        if is_in_use "$region" "mounted/${1%/*}" && [ ! -d "$work/cluster/$region/${1%/*}" ]; then
            doubt "$1" "running pods in $region mount its deleted Secret"
        fi
        for datastore in $3; do
            if is_in_use "$region" "data/$datastore"; then doubt "$1" "$datastore already has PVCs in $region"; fi
        done
    done
}

# provided ID SCOPE: copies an existing value to the other regions. SCOPE is "same" if they must agree, or "any".
provided() {
    find_value "$1"
    [ "$2" = any ] || require_agreement "$1"
    if [ -n "$holder" ] && [ -z "$dissenter" ]; then copy_from_holder "$1"; fi
}

# Whether the key is generated by default, or --new asks for it.
may_generate() { grep -qsx generated "$work/keys/$1" || is_confirmed "$1"; }

# password ID SCOPE DATASTORES [BYTES]: the data of DATASTORES depends on the value.
password() {
    local lacking
    lacking=$(regions_without "$1")
    find_value "$1"
    [ "$2" = any ] || require_agreement "$1"

    if [ -n "$holder" ]; then
        [ -s "$work/values/$holder/$1" ] || refuse "$1 is empty in $holder. Give the key a value, or remove it"
        [ "$2" = same ] || doubt_if_deployed "$1" "$lacking" "$3"
        copy_from_holder "$1"
    elif [ -n "$lacking" ] && may_generate "$1"; then
        doubt_if_deployed "$1" "$regions" "$3"
        if [ "$2" = same ] && [ -n "$skipped" ]; then doubt "$1" 'a skipped region may have it'; fi
        if [ "$2" = same ] && [ -n "$3" ] && [ "$history" = recovered ]; then
            doubt "$1" 'the blueprint records a recovery, so backups may depend on it'
        fi
        # Hexadecimal digits need no escaping in a URL or in any configuration file.
        openssl rand -hex "${4:-24}" | tr -d '\n' | encode >"$work/value"
        fill "$1" "$work/value" generated
    fi
}

# require_lasting_copy ID WHAT: a new value must outlive the cluster, because nobody can read WHAT without it.
require_lasting_copy() {
    grep -qF ": $1: generated" "$work/changes" || return 0
    if "$offline" && [ -d "$work/manifest" ]; then doubt "$1" "$manifests has earlier manifests, so backups may exist"; fi
    [ -n "$manifests" ] || [ -s "$work/doubts" ] ||
        refuse "the new value of $1 would be lost with the cluster, and with it $2. Also pass a DIRECTORY"
    note "nobody can read $2 without $1: keep a copy of $manifests at another site"
}

# passphrase ID SCOPE DATASTORES
passphrase() {
    password "$@"
    require_lasting_copy "$1" 'the backups'
}

# application_key ID SCOPE DATASTORES: some frameworks demand 256 bits, or more than 50 characters.
application_key() {
    password "$@" 32
    require_lasting_copy "$1" 'what the application encrypts'
}

# role_name ID ROLE PASSWORD-ID
role_name() {
    local region
    printf %s "$2" | encode >"$work/value"
    for region in $(regions_of "$1"); do
        if has "$region" "$1"; then
            cmp -s "$work/value" "$work/values/$region/$1" ||
                refuse "$1 in $region names another role than $2. Give $2 a Secret of its own in the blueprint"
        elif has "$region" "$3"; then
            put "$region" "$1" "$work/value" derived
        fi
    done
}

# --- Lists of users
#
# A list follows its passwords and the blueprint. Users that somebody added stay, such as the second login of a password
# change. Each merge function reads the wanted list and then the existing one, and prints the result. It writes the
# users whose password it replaces to $REPLACED, and those whose line it cannot compare to $UNCHECKED.

merge_pool_users() {
    awk -F '"' '
        NR == FNR { wanted[$2] = $0; order[++count] = $2; next }
        $1 != "" || !($2 in wanted) { print; next }
        { seen[$2] = 1 }
        $0 == wanted[$2] { print; next }
        $4 ~ /^(SCRAM-SHA-256\$|md5)/ { print $2 >ENVIRON["UNCHECKED"]; print; next }
        { print $2 >ENVIRON["REPLACED"]; print wanted[$2] }
        END { for (i = 1; i <= count; i++) if (!(order[i] in seen)) print wanted[order[i]] }' "$@"
}

merge_redis_users() {
    awk '
        BEGIN {
            while ((getline <ARGV[2]) > 0) if ($2 == "app") app = $0
            close(ARGV[2])
        }
        NR == FNR { wanted[$2] = $0; hash[$2] = $4; order[++count] = $2; next }
        $1 != "user" || !($2 in wanted) { print; next }
        { seen[$2] = 1 }
        {
            hashes = ""
            is_hand_written = / (>|nopass)/
            for (i = 3; i <= NF; i++) {
                if ($i !~ /^#/) continue
                hashes = hashes " " $i
                # The user "default" repeats the password of "app", so any other password is in no key.
                if ($2 == "default" && !index(app " ", $i " ")) is_hand_written = 1
            }
        }
        is_hand_written { print $2 >ENVIRON["UNCHECKED"]; print; next }
        {
            line = wanted[$2]
            # A user has two passwords during a change, and both stay.
            if (hash[$2] ~ /^#/ && index(hashes, hash[$2])) sub(" " hash[$2], hashes, line)
            else if (hashes != "") print $2 >ENVIRON["REPLACED"]
            print line
        }
        END { for (i = 1; i <= count; i++) if (!(order[i] in seen)) print wanted[order[i]] }' "$@"
}

# merge_users FUNCTION WANTED EXISTING: EXISTING and the output are in base64.
merge_users() {
    rm -f "$work/replaced" "$work/unchecked"
    decode "$3" >"$work/existing"
    REPLACED=$work/replaced UNCHECKED=$work/unchecked "$1" "$2" "$work/existing" >"$work/merged"
    # A missing line break at the end is no reason for a change.
    if [ "$(cat "$work/merged")" = "$(cat "$work/existing")" ]; then cat "$3"; else encode <"$work/merged"; fi
}

# update_users REGION ID FUNCTION WANTED ADVICE PASSWORD-ID…
update_users() {
    local current=$work/values/$1/$2 saved=$work/manifest/$1/${2%/*}/data/${2#*/} id
    if [ ! -e "$current" ]; then
        encode <"$4" >"$work/value"
        put "$1" "$2" "$work/value" derived
        return
    fi

    if [ -e "$saved" ]; then merge_users "$3" "$4" "$saved" >"$work/saved"; fi
    merge_users "$3" "$4" "$current" >"$work/value"
    if [ -e "$saved" ] && ! cmp -s "$work/saved" "$work/value"; then refuse_stale_manifest "$1" "$2"; fi

    if [ -e "$work/unchecked" ]; then
        note "$2 in $1 has hand-written lines, which stay and were not checked: $(paste -s -d ' ' "$work/unchecked")"
    fi
    # The list proves that a password existed, so a value that this run added would replace it.
    if [ -e "$work/replaced" ]; then
        for id in "${@:6}"; do
            if grep -qF "$1: $id: " "$work/changes"; then doubt "$id" "$2 in $1 was made from another password"; fi
        done
    fi
    if ! cmp -s "$work/value" "$current"; then
        put "$1" "$2" "$work/value" 'updated from the passwords and the blueprint'
        note "running pods in $1 do not load the new $2 themselves: $5"
    fi
}

# has_all REGION ID…
has_all() {
    local id
    for id in "${@:2}"; do has "$1" "$id" || return 1; done
}

# pool_users ID USER PASSWORD-ID [USER PASSWORD-ID]…
pool_users() {
    local id=$1 users=() passwords=() region index value
    shift
    while [ $# -gt 0 ]; do
        users+=("$1")
        passwords+=("$2")
        shift 2
    done

    for region in $(regions_of "$id"); do
        has_all "$region" "${passwords[@]}" || continue
        for index in "${!users[@]}"; do
            value=$(value_of "$region" "${passwords[index]}" | sed 's/"/""/g')
            [[ $value != *$'\n'* ]] || refuse "${passwords[index]} in $region has several lines"
            printf '"%s" "%s"\n' "${users[index]}" "$value"
        done >"$work/wanted"
        [ -z "$(sort -u "$work/wanted" | cut -d '"' -f 2 | uniq -d)" ] ||
            refuse "two pools share $id, and need different passwords for one user. Give each cluster its own Secret"
        update_users "$region" "$id" merge_pool_users "$work/wanted" 'wait two minutes, then send SIGHUP to each PgBouncer' "${passwords[@]}"
    done
}

# redis_users ID DATASTORE PASSWORD-ID…: the datastore's own script knows the users and their rights.
redis_users() {
    local region script files id
    for region in $(regions_of "$1"); do
        has_all "$region" "${@:3}" || continue
        script=$output/$region/redis/$2/secrets.sh
        [ -f "$script" ] || refuse "$script is missing. Render the output with Redis and all regions"

        files=$work/redis/$region/$2
        mkdir -p "$files"
        for id in "${@:3}"; do
            value_of "$region" "$id" >"$files/${id#*/}"
            [ -s "$files/${id#*/}" ] || refuse "$id is empty in $region. Give the key a value, or remove it"
        done
        sh "$script" "$files" >/dev/null
        if grep -q ' # ' "$files/${1#*/}"; then fail "$script could not hash the passwords"; fi
        update_users "$region" "$1" merge_redis_users "$files/${1#*/}" "apply the output, then run $region/redis/$2/load-users.sh" "${@:3}"
    done
}

# --- Certificates
#
# The key of an authority is in a Secret of its own, which no pod mounts. A later run signs with it for a new region.

# quietly COMMAND…: shows its messages only if it fails.
quietly() {
    local said
    said=$("$@" 2>&1) || fail "$1 $2 failed: $said"
}

# The next functions are shared with global/machines/secrets.sh. Here they work in a temporary $directory.
given_authority=
extra_names=
changes() { :; }

# These functions also run with the openssl of macOS, LibreSSL 3.3. It signs with SHA-1 unless a digest is named, its `genpkey`
# spells out the curve instead of naming it, and its `verify` has no -partial_chain. Servers refuse the first two.
new_key() {
    quietly openssl ecparam -genkey -name prime256v1 -noout -out "$1.new"
    mv "$1.new" "$1"
}
certificate_has() { openssl x509 -in "$1" -noout -text 2>/dev/null | grep -Ei "$2" >/dev/null; }
has_unnamed_curve() { certificate_has "$1" '^ *Field Type:'; }

# given NAME: prints the directory of your own authority for that store, if you passed one.
given() { if [ -n "$given_authority" ] && [ -d "$given_authority/$1" ]; then echo "$given_authority/$1"; else echo "$given_authority"; fi; }

# authority NAME OTHER…: the others are stores that share a directory of certificates with this one.
signs=0
authority() {
    local at=$directory/authorities/$1 from other file
    from=$(given "$1")
    # A store that joins running ones must take their authority.
    for other in "${@:2}"; do
        if [ ! -d "$at" ] && [ -d "$directory/authorities/$other" ]; then
            changes "use the authority of $other for $1" || return 0
            cp -R "$directory/authorities/$other" "$at"
        fi
    done
    if [ -n "$given_authority" ]; then
        for file in ca.crt ca.key; do [ -r "$from/$file" ] || fail "cannot read $from/$file"; done
        certificate_has "$from/ca.crt" CA:TRUE || fail "$from/ca.crt does not begin with the certificate of an authority, in PEM form"
        openssl x509 -in "$from/ca.crt" -noout -checkend 0 >/dev/null || fail "$from/ca.crt has expired"
        if [ "$from" = "$given_authority" ] && [ $((signs += 1)) = 2 ]; then
            note "one authority signs for several stores, so each accepts the others' certificates. $given_authority/$1/ may hold another"
        fi
        # Its key stays where it is.
        if ! cmp -s "$from/ca.crt" "$at/ca.crt" && changes "use the authority $from for $1"; then
            [ "$(openssl x509 -in "$from/ca.crt" -noout -pubkey)" = "$(openssl pkey -in "$from/ca.key" -pubout)" ] ||
                fail "$from/ca.key does not belong to the first certificate in $from/ca.crt"
            if [ -d "$at" ]; then mv "$at" "$at.$(date -u +%Y%m%dT%H%M%SZ)"; fi
            mkdir -p "$at"
            cp "$from/ca.crt" "$at/ca.crt"
        fi
    elif [ ! -s "$at/ca.crt" ] && changes "make the authority $1"; then
        mkdir -p "$at"
        new_key "$at/ca.key"
        printf '%s\n' '[req]' distinguished_name=req x509_extensions=authority '[authority]' basicConstraints=critical,CA:TRUE,pathlen:0 \
            keyUsage=critical,keyCertSign,cRLSign subjectKeyIdentifier=hash >"$at/settings"
        quietly openssl req -x509 -new -sha256 -config "$at/settings" -key "$at/ca.key" -days 3650 \
            -subj "/CN=${1:0:50} $(openssl rand -hex 4)" -out "$at/ca.crt"
    elif has_unnamed_curve "$at/ca.crt"; then
        fail "the authority $1 has a key that servers refuse. Move $at away, run this again, and install all its certificates anew"
    fi
}

# certificate ID AUTHORITY COMMON-NAME NAME…: for a server and a client alike, because members connect to each other.
certificate() {
    local at=$directory/certificates/$1 signer=$directory/authorities/$2 wanted names='' name key from
    from=$(given "$2")
    set -f
    # shellcheck disable=SC2086  # a list of names
    for name in $(printf '%s\n' "${@:4}" $extra_names | LC_ALL=C sort -u); do
        # pgBackRest 2.45 reads only DNS names, so an address is listed as both.
        if [[ $name == *:* || $name =~ ^[0-9.]+$ ]]; then names="$names,IP:$name"; fi
        names="$names,DNS:$name"
    done
    set +f
    wanted=$(printf '%s\n' "# $3" basicConstraints=critical,CA:FALSE keyUsage=critical,digitalSignature extendedKeyUsage=serverAuth,clientAuth \
        subjectKeyIdentifier=hash authorityKeyIdentifier=keyid "subjectAltName=${names#,}")
    if [ -s "$at/tls.key" ] && [ "$(cat "$at/extensions" 2>/dev/null)" = "$wanted" ] &&
        openssl x509 -in "$at/tls.crt" -noout -checkend $((60 * 86400)) >/dev/null 2>&1 &&
        ! certificate_has "$at/tls.crt" 'Signature Algorithm: .*sha1|^ *Field Type:' &&
        openssl verify -CAfile "${from:-$signer}/ca.crt" "$at/tls.crt" >/dev/null 2>&1; then
        return 0
    fi
    changes "issue the certificate $1" || return 0
    key=${from:-$signer}/ca.key
    [ -r "$key" ] || fail "the authority $2 is your own: pass --authority again"
    mkdir -p "$at"
    # A renewal keeps the key. etcd reads both files at every handshake, and could otherwise see a pair that does not match.
    if [ ! -s "$at/tls.key" ] || has_unnamed_curve "$at/tls.crt"; then new_key "$at/tls.key"; fi
    echo "$wanted" >"$at/extensions.new"
    quietly openssl req -new -sha256 -key "$at/tls.key" -subj "/CN=$3" -out "$at/tls.csr"
    quietly openssl x509 -req -in "$at/tls.csr" -CA "$signer/ca.crt" -CAkey "$key" -set_serial "0x$(openssl rand -hex 16)" \
        -days 397 -sha256 -extfile "$at/extensions.new" -out "$at/tls.crt.new"
    openssl verify -CAfile "$signer/ca.crt" "$at/tls.crt.new" >/dev/null 2>&1 ||
        fail "the servers could not verify the certificate $1: ca.crt must also hold every authority above yours, up to the root"
    mv "$at/tls.crt.new" "$at/tls.crt"
    mv "$at/extensions.new" "$at/extensions"
}

# Gives those functions an empty directory, with the authority in $ca and the certificate in $leaf.
clear_certificates() {
    directory=$work/signing
    ca=$directory/authorities/$1
    leaf=$directory/certificates/$1
    rm -rf "$directory"
    mkdir -p "$ca" "$leaf"
}

# put_file REGION ID FILE HOW: does nothing if the key exists.
put_file() {
    if has "$1" "$2"; then return; fi
    encode <"$3" >"$work/value"
    put "$1" "$2" "$work/value" "$4"
}

is_signed_by() { openssl verify -CAfile "$2" "$1" >/dev/null 2>&1; }

# load_authority REGION AUTHORITY-SECRET: prefers the region's own.
load_authority() {
    find_value "$2/tls.key"
    if has "$1" "$2/tls.key"; then holder=$1; fi
    [ -n "$holder" ] || return 0
    value_of "$holder" "$2/tls.key" >"$ca/ca.key"
    value_of "$holder" "$2/tls.crt" >"$ca/ca.crt"
}

# server_certificate REGION SECRET AUTHORITY-SECRET SCOPE COMMON-NAME NAME…
server_certificate() {
    local region=$1 name=$2 trusted
    if ! contains "$regions" "$region" || is_owned "$region" "$name"; then return; fi
    clear_certificates "$name"
    load_authority "$region" "$3"
    if has "$region" "$name/tls.crt"; then
        check_certificate "$region" "$name" "${@:5}"
        return
    fi
    [ -e "$ca/ca.key" ] || may_generate "$name/tls.crt" || return 0

    # A certificate is of no use unless the clients and the other regions trust its authority.
    holder=
    [ "$4" = any ] || find_value "$name/ca.crt"
    if has "$region" "$name/ca.crt"; then holder=$region; fi
    trusted=$ca/ca.crt
    if [ -n "$holder" ]; then
        trusted=$directory/trusted.crt
        value_of "$holder" "$name/ca.crt" >"$trusted"
        if ! is_signed_by "$ca/ca.crt" "$trusted"; then
            note "$name in $holder trusts an authority of yours, so you must issue the certificate for $region: ${*:6}"
            return
        fi
    elif [ ! -e "$ca/ca.key" ]; then
        if is_in_use "$region" "mounted/$name"; then doubt "$name/tls.crt" "running pods in $region mount it"; fi
        if [ "$4" = same ] && [ -n "$skipped" ]; then doubt "$name/tls.crt" 'a skipped region may have its authority'; fi
        authority "$name"
    fi

    put_file "$region" "$3/tls.crt" "$ca/ca.crt" generated
    put_file "$region" "$3/tls.key" "$ca/ca.key" generated
    put_file "$region" "$name/ca.crt" "$trusted" generated
    sign "$region" "$name" "${@:5}"
}

# sign REGION SECRET COMMON-NAME NAME…: keeps an existing private key.
sign() {
    if has "$1" "$2/tls.key"; then value_of "$1" "$2/tls.key" >"$leaf/tls.key"; fi
    certificate "$2" "$2" "${@:3}"
    put_file "$1" "$2/tls.key" "$leaf/tls.key" generated
    encode <"$leaf/tls.crt" >"$work/value"
    put "$1" "$2/tls.crt" "$work/value" 'signed for 397 days; renew it with --renew'
}

# check_certificate REGION SECRET COMMON-NAME NAME…
check_certificate() {
    local file=$directory/existing.crt fault='' advice='renew it with its authority' is_own=false names name
    value_of "$1" "$2/tls.crt" >"$file"
    openssl x509 -in "$file" -noout 2>/dev/null || refuse "$2/tls.crt in $1 is not a certificate in PEM form"

    # The name of an authority has a random part. Unlike a verification, it also identifies an expired certificate.
    if [ -e "$ca/ca.key" ] &&
        [ "$(openssl x509 -in "$file" -noout -issuer_hash)" = "$(openssl x509 -in "$ca/ca.crt" -noout -subject_hash)" ]; then
        is_own=true
        advice='pass --renew'
        names=$(openssl x509 -in "$file" -noout -text | tr ',\n' '  ')
        for name in "${@:4}"; do contains "$names" "DNS:$name" || fault="lacks the name $name"; done
    fi
    openssl x509 -in "$file" -noout -checkend $((60 * 86400)) >/dev/null || fault='expires within 60 days'
    [ -n "$fault" ] || return 0

    if "$is_own" && "$renew"; then
        sign "$@"
    elif openssl x509 -in "$file" -noout -checkend 0 >/dev/null; then
        note "the certificate $2 in $1 $fault: $advice"
    else
        echo "  $2/tls.crt in $1 has expired: $advice" >>"$work/missing"
    fi
}

# trusted_authority SECRET: for the regions that have only clients.
trusted_authority() {
    local region
    find_value "$1/ca.crt"
    [ -n "$holder" ] || return 0
    for region in $(regions_without "$1/ca.crt"); do
        if regions_of "$1/tls.crt" | grep -Fx "$region" >/dev/null; then continue; fi
        put "$region" "$1/ca.crt" "$work/values/$holder/$1/ca.crt" "copied from $holder"
    done
}

# hosts_certificate SECRET AUTHORITY…: what pods need to connect to datastores on hosts.
hosts_certificate() {
    local name region
    if [ -z "$hosts" ]; then
        trusted_authority "$1"
        return
    fi
    for name in "${@:2}"; do
        awk 1 "$hosts/authorities/$name/ca.crt" || refuse "run global/machines/secrets.sh $hosts first"
    done >"$work/trusted"
    # While an authority is replaced, trusted.crt holds the other one.
    if [ -f "$hosts/trusted.crt" ]; then awk 1 "$hosts/trusted.crt" >>"$work/trusted"; fi

    for region in $(regions_of "$1/ca.crt"); do
        put_file "$region" "$1/ca.crt" "$work/trusted" "taken from $hosts"
        value_of "$region" "$1/ca.crt" >"$work/existing"
        for name in "${@:2}"; do
            is_signed_by "$hosts/authorities/$name/ca.crt" "$work/existing" ||
                refuse "$1/ca.crt in $region lacks $hosts/authorities/$name/ca.crt. If the hosts use that authority, add it"
        done
    done

    # If the authority is the user's own, its key is not in that directory.
    [ -e "$hosts/authorities/$2/ca.key" ] || return 0
    for region in $(regions_of "$1/tls.crt"); do
        clear_certificates "$1"
        cp "$hosts/authorities/$2"/ca.{crt,key} "$ca"
        if has "$region" "$1/tls.crt"; then
            check_certificate "$region" "$1" prometheus prometheus
        else
            sign "$region" "$1" prometheus prometheus
        fi
    done
}

# --- Writing

# needs_update PLACE REGION SECRET: PLACE is "cluster" or "manifest".
needs_update() {
    [ -d "$work/values/$2/$3" ] && ! is_owned "$2" "$3" && ! diff -rq "$work/values/$2/$3" "$work/$1/$2/$3/data" >/dev/null 2>&1
}

# print_secret PLACE REGION SECRET: an existing object keeps everything but its data, including its resourceVersion.
print_secret() {
    local file
    if [ -e "$work/$1/$2/$3/yaml" ]; then
        print_without_data "$work/$1/$2/$3/yaml"
    elif [ -e "$work/manifest/$2/$3/yaml" ]; then
        print_without_data "$work/manifest/$2/$3/yaml"
    else
        print_new_header "$2" "$3"
    fi
    echo 'data:'
    for file in "$work/values/$2/$3"/*; do printf '  "%s": "%s"\n' "${file##*/}" "$(cat "$file")"; done
}

print_without_data() { awk '/^[^ #]/ { is_data = /^data:/ } !is_data' "$1"; }

# print_new_header REGION SECRET
print_new_header() {
    local type reader
    read -r type reader <"$work/secrets/$2"
    # The type of a Secret cannot change.
    if [ -e "$work/cluster/$1/$2/yaml" ]; then type=$(sed -n 's/^type: //p' "$work/cluster/$1/$2/yaml"); fi
    # Kubernetes rejects this type without both keys, and a region with only clients has neither.
    if [ "$type" = kubernetes.io/tls ] && ! has_all "$1" "$2/tls.crt" "$2/tls.key"; then type=Opaque; fi

    printf '%s\n' 'apiVersion: v1' 'kind: Secret' 'metadata:' "  name: \"$2\"" "  namespace: \"$namespace\""
    if [ "$reader" = cloudnative-pg ]; then printf '%s\n' '  labels:' '    cnpg.io/reload: "true"'; fi
    echo "type: $type"
}

prepare_manifests() {
    local region name file
    [ -n "$manifests" ] || return 0
    for region in $regions; do
        mkdir -p "$work/new/$region"
        for name in $secrets; do
            needs_update manifest "$region" "$name" || continue
            file=$work/new/$region/$name.yaml
            print_secret manifest "$region" "$name" >"$file"
            if [ -e "$work/manifest/$region/$name/encrypted" ]; then encrypt_like "$manifests/$region/$name.yaml" "$file"; fi
        done
    done
}

# encrypt_like ENCRYPTED FILE: lets SOPS edit a copy of ENCRYPTED, which keeps its recipients and its rules.
encrypt_like() {
    mv "$2" "$work/plain"
    cp "$1" "$2"
    # The editor works only once, because SOPS starts it again and again if it rejects the text.
    SOPS_EDITOR="mv '$work/plain'" EDITOR="mv '$work/plain'" sops --config /dev/null "$2" </dev/null >/dev/null 2>&1 ||
        refuse "$1 needs a change, and sops cannot edit it. Decrypt it in place, run this again, and encrypt it"
}

# A run that was killed may have left a Secret in plain text, under a name that no loop over *.yaml encrypts.
remove_partial_manifests() {
    local file
    [ -n "$manifests" ] || return 0
    for file in "$manifests"/*/.partial.????????; do
        if "$dry"; then
            echo "would remove $file"
        else
            rm -f "$file"
            echo "removed $file, which an interrupted run left"
        fi
    done
}

write_manifests() {
    local region name
    remove_partial_manifests
    for region in $regions; do
        for name in $secrets; do
            if [ -e "$work/new/$region/$name.yaml" ]; then write_manifest "$region" "$name"; fi
        done
    done
}

# write_manifest REGION SECRET: the file appears whole or not at all. On any exit, the script removes $partial.
write_manifest() {
    local file=$manifests/$1/$2.yaml
    if "$dry"; then
        echo "would write $file"
        return
    fi

    mkdir -p "$manifests/$1"
    partial=$(mktemp "$manifests/$1/.partial.XXXXXXXX")
    cat "$work/new/$1/$2.yaml" >"$partial"
    if [ -d "$work/manifest/$1/$2" ]; then mv -f "$partial" "$file"; else mv -n "$partial" "$file" || true; fi
    cmp -s "$work/new/$1/$2.yaml" "$file" || fail "another run is writing $file. Run this again"
    rm -f "$partial"
    if [ -e "$work/manifest/$1/$2/encrypted" ]; then echo "wrote $file (encrypted)"; else echo "wrote $file (not encrypted)"; fi
}

apply_secrets() {
    local region name
    "$apply" || return 0
    for region in $regions; do
        "$dry" || create_namespace "$region"
        for name in $secrets; do
            if needs_update cluster "$region" "$name"; then apply_secret "$region" "$name"; fi
        done
    done
}

create_namespace() {
    local found
    # Whoever may not read namespaces works in one that exists.
    found=$(kube "$1" get namespace "$namespace" --ignore-not-found --output=name) || return 0
    [ -z "$found" ] || return 0
    kube "$1" create namespace "$namespace" --save-config >/dev/null || fail "cannot create the namespace in $1: $(kube_error)"
    echo "$1: created the namespace $namespace"
}

# apply_secret REGION SECRET: unlike "apply", both verbs fail if somebody has written the Secret since it was read.
apply_secret() {
    local verb=create
    if [ -d "$work/cluster/$1/$2" ]; then verb=replace; fi
    if "$dry"; then
        echo "$1: would store the Secret $2"
        return
    fi
    print_secret cluster "$1" "$2" >"$work/object"
    kube "$1" "$verb" --filename=- <"$work/object" >/dev/null ||
        fail "cannot store the Secret $2 in $1, and it is safe to run this again: $(kube_error)"
    echo "$1: stored the Secret $2"
}

# print_if_missing ID
print_if_missing() {
    local wanted source description region lacking='' advice
    { read -r wanted; read -r source; read -r description; } <"$work/keys/$1"
    for region in $wanted; do
        contains "$regions" "$region" || continue
        if ! has "$region" "$1"; then
            lacking="$lacking $region"
        elif [ ! -s "$work/values/$region/$1" ]; then
            echo "  $1 in $region is empty: give the key a value, or remove it"
        fi
    done
    [ -n "$lacking" ] || return 0

    advice="set $(variable_of "$1") or $(variable_of "$1")_FILE"
    case $source in
        derived) advice='it follows when its passwords exist' ;;
        hosts) advice="pass --hosts with the directory of global/machines/secrets.sh, or $advice" ;;
        on-request) advice="$advice, or generate it with --new ${1%/*}" ;;
    esac
    [ -n "$(regions_without "$1")" ] || advice='a controller owns this Secret, so add the key to its source'
    printf '  %s in%s: %s\n      %s\n' "$1" "$lacking" "$description" "$advice"
}

report() {
    local file place
    for file in "$work"/keys/*/*; do print_if_missing "${file#"$work"/keys/}"; done >>"$work/missing"
    for place in $whole_secrets; do
        if contains "$regions" "${place%/*}" && [ ! -d "$work/values/$place" ]; then
            echo "  ${place#*/} in ${place%/*}: this Secret of yours must exist, and the script has not seen it"
        fi
    done >>"$work/missing"

    if [ -n "$skipped" ]; then note "not read and not changed:$skipped"; fi
    if "$offline"; then note 'no cluster was read: applying these manifests replaces Secrets of the same names'; fi
    if "$dry"; then note 'this was a dry run, and nothing changed'; fi
    cat "$work/notes"

    [ ! -s "$work/missing" ] || fail "provide these values, and run this again:
$(cat "$work/missing")"
    if "$dry"; then
        return
    elif "$apply"; then
        echo "Every key has a value in: $regions"
    else
        echo "Every key has a value in $manifests. No cluster was changed."
    fi
}

# --- The run

parse_options "$@"
find_output
require_outside_output "${TMPDIR:-/tmp}"
work=$(mktemp -d "${TMPDIR:-/tmp}/secrets.XXXXXXXX")
partial=
trap 'rm -rf "$work" ${partial:+"$partial"}' EXIT
mkdir "$work"/{contexts,secrets,keys,in-use,variables}
touch "$work"/{changes,notes,doubts,missing}

describe_system
if "$list"; then exit 0; fi
check_options

read_clusters
read_manifests
take_given_values
fill_keys
refuse_doubts
prepare_manifests

# Every refusal comes before this point. The manifests are first, so that no passphrase is only in a cluster.
cat "$work/changes"
write_manifests
apply_secrets
report
