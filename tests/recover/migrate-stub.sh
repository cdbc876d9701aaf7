#!/usr/bin/env bash
# Stands in for steps/migrate.sh and steps/rollback.sh. The file $WORLD/VERB.fails makes a verb fail, and VERB.prints is a check's output.
cd "$WORLD" || exit 9
touch facts
record() { printf '%s\n' "$@" >> facts; }
case $1 in
    facts) if [ -n "$2" ]; then sed -n "s/^$2=//p" facts; else cat facts; fi; exit ;;
    clients | strays) cat "$1.prints" 2> /dev/null; exit 0 ;;
esac
echo "$1" >> changes
[ ! -e "$1.fails" ] || { cat "$1.fails" >&2; exit 1; }
case $1 in
    target) grep -q switching facts || rm facts ;;
    end | cancel) rm facts ;;
    inspect) record sourceVersion=15.4 'sourceSize=1 GB' 'note01=The database wiki stays behind.' ;;
    rehearse) record rehearsed=yes copySeconds=120 verifySeconds=60 ;;
    stop) record stopped=yes rollbackStopped=yes volumes=pv-1 "outageBegan=$(date -u +%Y-%m-%dT%H:%M:%SZ)" ;;
    freeze) record frozen=yes ;;
    copy) record copied=yes ;;
    verify) record verified=yes tables=7 rows=900 ;;
    switch) record switching=yes switched=yes ;;
    start-callers) record opened=yes ;;
    settle) record settled=yes ;;
    look) record rollbackLooked=noon 'rollbackExpected001=orders: 154 added' ;;
    close) record rollbackClosed=yes ;;
    open-source) record rollbackOpened=yes ;;
esac
