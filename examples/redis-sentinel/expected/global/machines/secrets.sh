#!/usr/bin/env bash
# Makes the passwords and certificates of cache, and an encrypted vault of them for Ansible. Run it on a trusted machine.
#
#   secrets.sh [OPTION…] DIRECTORY
#
#   --authority DIR              signs with DIR/ca.crt and DIR/ca.key; without it, the script makes an authority for each store.
#                                DIR/STORE/ca.crt and ca.key take precedence for a store, such as DIR/postgres-main/
#   --name NAME                  adds a DNS name or an address to the certificates, now and in later runs; you may repeat it
#   --vault-password-file FILE   encrypts the vault with this password; without it, ansible-vault asks for one
#   --no-vault                   writes no vault, for an installation without Ansible
#   --dry-run                    says what would change, and changes nothing
#
# You can run it again. It keeps every password and key, and it renews a certificate 60 days before its end or when its names change.
# To choose a password yourself, write it to DIRECTORY/passwords/SECRET/KEY first.
# Only DIRECTORY/vault.yaml is encrypted. Keep the rest as safe as the database, and keep a copy away from these machines.
set -euo pipefail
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

directory='' given_authority='' vault=true vault_password='' extra_names=''
while [ $# -gt 0 ]; do
    case $1 in
        --authority | --name | --vault-password-file) [ -n "${2:-}" ] || misused "$1 needs a value" ;;
    esac
    case $1 in
        --authority) given_authority=$2; shift ;;
        --name)
            [[ $2 =~ ^[A-Za-z0-9*:][-A-Za-z0-9.:]*$ ]] || misused "$2 is neither a DNS name nor an address"
            extra_names="$extra_names $2"
            shift
            ;;
        --vault-password-file) vault_password=$2; shift ;;
        --no-vault) vault=false ;;
        --dry-run) dry=true ;;
        -* | '') misused "unknown argument $1" ;;
        *) [ -z "$directory" ] || misused "unknown argument $1"; directory=$1 ;;
    esac
    shift
done
[ -n "$directory" ] || misused 'name a directory'
tree=$(cd "$(dirname "$0")/../.." && pwd)

command -v openssl >/dev/null || fail 'openssl is not installed'
if "$vault"; then
    command -v ansible-vault >/dev/null || fail 'ansible-vault is not installed: install ansible-core, or pass --no-vault'
    [ -z "$vault_password" ] || [ -r "$vault_password" ] || fail "cannot read $vault_password"
fi
if [ -f "$directory/vault.yaml" ] && [ ! -d "$directory/passwords" ]; then
    refuse "$directory has a vault, but not the passwords that it was made from. New ones would lock the servers out: restore the whole directory"
fi

if ! "$dry"; then
    mkdir -p "$directory/passwords"
    # git must see nothing here but the vault.
    [ -s "$directory/.gitignore" ] || printf '*\n!.gitignore\n!vault.yaml\n' >"$directory/.gitignore"
fi

# quietly COMMAND…: shows its messages only if it fails.
quietly() {
    local said
    said=$("$@" 2>&1) || fail "$1 $2 failed: $said"
}

# --- Passwords

for name in redis-pages/app-password redis-pages/backup-passphrase redis-pages/monitor-password redis-pages/operator-password redis-pages/replica-password redis-pages/sentinel-password ''; do
    file=$directory/passwords/$name
    if [ -n "$name" ] && [ ! -s "$file" ] && changes "make the password $name"; then
        mkdir -p "${file%/*}"
        openssl rand -hex 24 >"$file.new"
        mv "$file.new" "$file"
    fi
done

# --- Certificates

for name in $extra_names; do
    if ! grep -qsFx -e "$name" "$directory/names" && changes "add $name to the certificates"; then echo "$name" >>"$directory/names"; fi
done
if [ -f "$directory/names" ]; then extra_names="$extra_names $(tr '\r\n' '  ' <"$directory/names")"; fi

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

authority redis-pages
certificate redis-pages/redis-1 redis-pages 'machine redis-1' 10.0.1.41
certificate redis-pages/redis-2 redis-pages 'machine redis-2' 10.0.2.41
certificate redis-pages/redis-3 redis-pages 'machine redis-3' 10.0.3.41

if "$dry"; then
    note "a real run also writes $directory/machines and, unless you pass --no-vault, $directory/vault.yaml"
    exit 0
fi

# --- The files of each machine

rm -rf "$directory/made" "$directory/machines.new"
mkdir "$directory/made" "$directory/machines.new"
trap 'rm -rf "$directory/made" "$directory/machines.new"' EXIT

# read_value SECRET/KEY: sets $value. An editor may have added a line end or a byte order mark.
read_value() {
    value=$(tr -d '\r' <"$directory/passwords/$1")
    value=${value#$'\xef\xbb\xbf'}
    # The key of a Google service account is JSON, which means the same in one line.
    if [[ $value == \{*'"type"'*\} ]]; then value=${value//$'\n'/}; fi
    if [ -z "$value" ] || [[ $value == *$'\n'* ]]; then fail "$directory/passwords/$1 must hold exactly one line"; fi
}
# Each of these writes one line in the syntax of the program that reads it.
variable() {
    read_value "$2"
    if [[ $value =~ ^[-A-Za-z0-9+/=_.]+$ ]]; then
        printf '%s=%s\n' "$1" "$value"
    else
        printf '%s="%s"\n' "$1" "$(printf %s "$value" | sed 's/[\\"`$]/\\&/g')"
    fi
}
login() { read_value "$2"; printf '"%s" "%s"\n' "$1" "${value//\"/\"\"}"; }
passfile() { read_value "$2"; printf '%s:%s\n' "$1" "$(printf %s "$value" | sed 's/[\\:]/\\&/g')"; }
whole() { cat "$directory/passwords/$1"; }

{
    variable BACKUP_1_BACKUP_PASSPHRASE redis-pages/backup-passphrase
} >"$directory"/made/1-backup.env

# redis_files STORE SCRIPT SECRET/KEY…: the store's own script knows the users and their rights.
redis_files() {
    local at=$directory/made/redis/$1 name
    mkdir -p "$at"
    for name in "${@:3}"; do
        read_value "$name"
        printf %s "$value" >"$at/${name#*/}"
    done
    quietly sh "$tree/$2" "$at"
}
redis_files pages home/redis/pages/secrets.sh redis-pages/app-password redis-pages/replica-password redis-pages/operator-password redis-pages/monitor-password redis-pages/sentinel-password

# While an authority is replaced, trusted.crt holds the other one.
awk 1 "$directory"/authorities/redis-pages/ca.crt >"$directory"/made/redis-pages.crt
if [ -f "$directory/trusted.crt" ]; then
    for file in "$directory"/made/*.crt; do awk 1 "$directory/trusted.crt" >>"$file"; done
fi

# give MACHINE DESTINATION FILE
last=
give() {
    mkdir -p "$directory/machines.new/$1${2%/*}"
    cp "$directory/$3" "$directory/machines.new/$1$2"
    [ "$1" = "$last" ] || printf '  "%s":\n' "$1"
    last=$1
    printf '    "%s": "%s"\n' "$2" "$(openssl base64 -A <"$directory/$3")"
}
{
    echo 'hagen_vault:'
    give redis-1 /etc/redis/operator-password made/redis/pages/operator-password
    give redis-1 /etc/redis/users.acl made/redis/pages/users.acl
    give redis-1 /etc/redis/secrets.conf made/redis/pages/secrets.conf
    give redis-1 /etc/redis/replica-password made/redis/pages/replica-password
    give redis-1 /etc/redis/exporter.env made/redis/pages/exporter.env
    give redis-1 /etc/redis/sentinel.acl made/redis/pages/sentinel.acl
    give redis-1 /etc/redis/sentinel-secrets.conf made/redis/pages/sentinel-secrets.conf
    give redis-1 /etc/redis/sentinel-password made/redis/pages/sentinel-password
    give redis-1 /etc/redis/backup.env made/1-backup.env
    give redis-1 /etc/redis/tls/ca.crt made/redis-pages.crt
    give redis-1 /etc/redis/tls/tls.crt certificates/redis-pages/redis-1/tls.crt
    give redis-1 /etc/redis/tls/tls.key certificates/redis-pages/redis-1/tls.key
    give redis-2 /etc/redis/operator-password made/redis/pages/operator-password
    give redis-2 /etc/redis/users.acl made/redis/pages/users.acl
    give redis-2 /etc/redis/secrets.conf made/redis/pages/secrets.conf
    give redis-2 /etc/redis/replica-password made/redis/pages/replica-password
    give redis-2 /etc/redis/exporter.env made/redis/pages/exporter.env
    give redis-2 /etc/redis/sentinel.acl made/redis/pages/sentinel.acl
    give redis-2 /etc/redis/sentinel-secrets.conf made/redis/pages/sentinel-secrets.conf
    give redis-2 /etc/redis/sentinel-password made/redis/pages/sentinel-password
    give redis-2 /etc/redis/tls/ca.crt made/redis-pages.crt
    give redis-2 /etc/redis/tls/tls.crt certificates/redis-pages/redis-2/tls.crt
    give redis-2 /etc/redis/tls/tls.key certificates/redis-pages/redis-2/tls.key
    give redis-3 /etc/redis/operator-password made/redis/pages/operator-password
    give redis-3 /etc/redis/users.acl made/redis/pages/users.acl
    give redis-3 /etc/redis/secrets.conf made/redis/pages/secrets.conf
    give redis-3 /etc/redis/replica-password made/redis/pages/replica-password
    give redis-3 /etc/redis/exporter.env made/redis/pages/exporter.env
    give redis-3 /etc/redis/sentinel.acl made/redis/pages/sentinel.acl
    give redis-3 /etc/redis/sentinel-secrets.conf made/redis/pages/sentinel-secrets.conf
    give redis-3 /etc/redis/sentinel-password made/redis/pages/sentinel-password
    give redis-3 /etc/redis/tls/ca.crt made/redis-pages.crt
    give redis-3 /etc/redis/tls/tls.crt certificates/redis-pages/redis-3/tls.crt
    give redis-3 /etc/redis/tls/tls.key certificates/redis-pages/redis-3/tls.key
} >"$directory/made/vault"
if ! diff -r "$directory/machines" "$directory/machines.new" >/dev/null 2>&1; then
    changes "write $directory/machines"
    rm -rf "$directory/machines"
    mv "$directory/machines.new" "$directory/machines"
fi

# The vault differs with every encryption, so it is written only when its content changes.
digest=$(openssl dgst -sha256 <"$directory/made/vault")
if "$vault" && { [ ! -s "$directory/vault.yaml" ] || [ "$(cat "$directory/vault.digest" 2>/dev/null)" != "$digest" ]; }; then
    ansible-vault encrypt ${vault_password:+--vault-password-file "$vault_password"} --output "$directory/made/encrypted" "$directory/made/vault" >/dev/null
    changes "write $directory/vault.yaml"
    mv "$directory/made/encrypted" "$directory/vault.yaml"
    echo "$digest" >"$directory/vault.digest"
fi
note "without $directory"/passwords/redis-pages/backup-passphrase' nobody can read the backups: keep a copy at another site'
echo "$directory is up to date"
