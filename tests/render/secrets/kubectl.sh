#!/bin/sh
# A stand-in for kubectl. Each context is a directory below clusters/, with a file for each Secret.
set -eu
echo "$*" >>calls
if [ "$1" = config ]; then
    echo home
    exit
fi

cd "clusters/$2"
shift 5
case "$1 $2" in
    'get secret') [ ! -e "$3.yaml" ] || cat "$3.yaml" ;;
    get*) [ ! -e "$2" ] || cat "$2" ;;
    'create namespace') echo "$3" >namespace ;;
    *)
        object=$(cat)
        name=$(echo "$object" | sed -n 's/^  name: //p' | tr -d '"')
        [ -e namespace ] || exit 1
        if [ -e "reject-$name" ]; then
            echo "Invalid value: {$object}" | tr -d '\n' >&2
            exit 1
        fi
        [ "$1" = replace ] || [ ! -e "$name.yaml" ] || exit 1
        echo "$object" >"$name.yaml"
        ;;
esac
