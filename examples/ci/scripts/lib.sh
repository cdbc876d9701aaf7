# shellcheck shell=bash disable=SC2034
# What the scripts share. Inputs arrive as HAGEN_CI_* variables, never as text of a script. macOS has bash 3.2, which takes an empty
# array for an unset one; that is why `set -u` is missing.
set -eo pipefail

# say LEVEL TEXT: GitHub shows it on the page of the run as well.
say() { if [ "$HAGEN_CI_FORGE" = github ]; then echo "::$1 title=hagen::$2"; else echo "$1: $2"; fi >&2; }
die() { say error "$*"; exit 2; }

# split TEXT: puts its lines that are not empty into ITEMS.
split() {
    local line
    ITEMS=()
    while read -r line; do [ -z "$line" ] || ITEMS+=("$line"); done <<< "${1//$'\r'/}"
}

# What the forge says of this run. REQUEST is the number of the pull request, or empty; BASE is what the change is held against.
if [ "$HAGEN_CI_FORGE" = github ]; then
    event() { jq -j "$1 // empty" < "$GITHUB_EVENT_PATH"; }
    REQUEST=$(event .pull_request.number) TIP=$(event .pull_request.head.sha) BRANCH=$GITHUB_HEAD_REF
    BASE=$(event '.pull_request.base.sha // .merge_group.base_sha // .before')
    AUTHOR=$(event .pull_request.user.login) PUSHER=$GITHUB_ACTOR
    LABELS=$(event '([.pull_request.labels[]?.name] | join("\n"))')
    SOURCE=$(event .pull_request.head.repo.full_name) TARGET=$GITHUB_REPOSITORY
    REMOTE=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git API=$GITHUB_API_URL REQUEST_PATH=repos/$TARGET/pulls/$REQUEST
    # The checkout is a trial merge. Its first parent may be newer than the base that the event names.
    if [ -n "$REQUEST" ] && [ "$(git rev-parse --quiet --verify HEAD^2)" = "$TIP" ]; then BASE=HEAD^1; fi
else
    REQUEST=$CI_MERGE_REQUEST_IID TIP=${CI_MERGE_REQUEST_SOURCE_BRANCH_SHA:-$CI_COMMIT_SHA} BRANCH=$CI_MERGE_REQUEST_SOURCE_BRANCH_NAME
    # Only a pipeline of merged results has the first of these.
    BASE=${CI_MERGE_REQUEST_TARGET_BRANCH_SHA:-${CI_MERGE_REQUEST_DIFF_BASE_SHA:-$CI_COMMIT_BEFORE_SHA}}
    AUTHOR=$GITLAB_USER_LOGIN PUSHER=$GITLAB_USER_LOGIN
    LABELS=$(tr , '\n' <<< "$CI_MERGE_REQUEST_LABELS")
    SOURCE=$CI_MERGE_REQUEST_SOURCE_PROJECT_ID TARGET=$CI_MERGE_REQUEST_PROJECT_ID
    REMOTE=$CI_PROJECT_URL.git API=$CI_API_V4_URL REQUEST_PATH=projects/$TARGET/merge_requests/$REQUEST
    # A merge train holds the changes of others, too: it gets no comment and no push.
    [ "$CI_MERGE_REQUEST_EVENT_TYPE" != merge_train ] || REQUEST=''
fi
# A first push has only zeros there, and a scheduled run has nothing.
[ -n "${BASE//0/}" ] || BASE=HEAD

REPORTS=$HAGEN_CI_REPORTS
split "$HAGEN_CI_BLUEPRINT"; BLUEPRINT=("${ITEMS[@]}")

# api METHOD PATH [OPTION...]: the token goes through a pipe, so no list of processes shows it.
api() {
    printf '%s\n' "Authorization: Bearer $HAGEN_TOKEN" 'Content-Type: application/json' |
        curl --fail --silent --show-error --max-time 60 --header @- --request "$1" --url "$API/$2" "${@:3}"
}

# Updates LABELS. A re-run on GitHub repeats the old event, which may have a label that a reviewer has removed since.
refresh_labels() {
    local current names='[.labels[] | .name? // .] | join("\n")'
    if [ -n "$HAGEN_TOKEN" ] && current=$(api GET "$REQUEST_PATH" --retry 2 | jq -j "$names"); then
        LABELS=$current
    elif [ "${GITHUB_RUN_ATTEMPT:-1}" != 1 ] && [ -n "$LABELS" ]; then
        say warning "this re-run cannot read the current labels, so none counts; grant 'pull-requests: read', or add the label again"
        LABELS=''
    fi
}

# Prints the trees that .hagen.yaml names: `=` for `output`, `ENV=` for each of `outputs`. hagen itself reads their directories.
configured_trees() {
    local folder=$PWD
    until [ -f "$folder/.hagen.yaml" ] || [ -e "$folder/.git" ] || [ -z "$folder" ]; do folder=${folder%/*}; done
    [ -f "$folder/.hagen.yaml" ] || return 0
    LC_ALL=C tr -d "\"'\r\357\273\277" < "$folder/.hagen.yaml" | awk '
        { sub(/(^|[ \t])#.*/, "") }
        !NF || /^---/ { next }
        /^[a-zA-Z]+ *:/ { key = $0; sub(/ *:.*/, "", key); sub(/^[^:]*:/, ""); if (key == "output") print "=" }
        key == "" { exit 1 }
        key == "outputs" {
            n = split($0, entries, /[{,]/)
            for (i = 1; i <= n; i++) if (sub(/ *:.*/, "=", entries[i])) print entries[i]
        }' || die "the keys of .hagen.yaml are not at the start of their lines; use unindented block style, or set the input 'outputs'"
}

# Fills TREES with the committed trees.
find_trees() {
    local named=$HAGEN_CI_OUTPUTS
    [ -n "$named" ] || named=$(configured_trees)
    split "$named"; TREES=("${ITEMS[@]}")
}

# pick [ENV=][DIR]: sets ENVIRONMENT, and hagen's arguments for this tree: OF says what is rendered, TO says where.
pick() {
    local directory=${1#*=}
    ENVIRONMENT=''
    [[ $1 != *=* ]] || ENVIRONMENT=${1%%=*}
    OF=("${BLUEPRINT[@]}" ${ENVIRONMENT:+"--environment=$ENVIRONMENT"})
    TO=(${directory:+"--output=$directory"})
}
