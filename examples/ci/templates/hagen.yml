# The GitLab component. ../gitlab.yml shows its use, and ../README.md is its manual.
spec:
  inputs:
    releases:
      description: The address that has vVERSION/FILE below it.
    version:
      description: The exact version of hagen. Without it, .hagen.yaml names it.
      default: ""
    sha256:
      description: The checksum of the release's SHA256SUMS, which pins the binaries of all platforms.
      default: ""
    directory:
      description: The folder that hagen runs in. All other paths begin there.
      default: "."
    blueprint:
      description: The blueprint and its overlays, one on each line.
      default: ""
    files:
      description: Hand-written files and folders, one on each line.
      default: ""
    outputs:
      description: The committed output directories, one on each line, as DIR or ENVIRONMENT=DIR.
      default: ""
    check-args:
      description: More arguments of `hagen check`, one on each line.
      default: ""
    since:
      description: Fail only on findings that the change introduced, and on those that it introduces and also waives.
      type: boolean
      default: true
    fail-on:
      description: The lowest level of a finding that stops a merge request, such as `warning`.
      default: ""
    max-risk:
      description: >-
        The highest risk with which a merge request may merge, such as `rolling-restart`. It applies to a blueprint and to
        hand-written manifests. `brief-outage` also lets patch updates of a blueprint's databases pass. An empty value turns
        this gate off.
      default: rolling-restart
    fail-on-regression:
      description: Stop a merge request that breaks, loosens or removes an objective.
      type: boolean
      default: true
    accept-label:
      description: The label with which a reviewer lets one merge request pass these three gates.
      default: hagen-accept-risk
    branch-wait:
      description: The seconds to wait for jobs that run only in the branch pipeline, which must pass too. `off` ignores them.
      default: "1800"
      regex: ^([0-9]+|off)$
    comment:
      description: Keep one comment on the merge request.
      type: boolean
      default: true
    bots:
      description: The accounts whose branches are rendered again, one on each line.
      default: ""
    name:
      description: Tells this use from others in the same repository.
      default: hagen
    stage:
      description: The stage of the job.
      default: test
    image:
      description: Alpine, or any image with bash, curl, git, jq and tar.
      default: alpine:3.23
---
"$[[ inputs.name ]]":
  stage: $[[ inputs.stage ]]
  image: $[[ inputs.image ]]
  # An older run must not write its comment over that of a newer one.
  interruptible: true
  inherit:
    default: [tags, retry, timeout]
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  variables:
    GIT_DEPTH: "0"
    HAGEN_CI_FORGE: gitlab
    HAGEN_CI_RELEASES: $[[ inputs.releases ]]
    HAGEN_CI_VERSION: {value: "$[[ inputs.version ]]", expand: false}
    HAGEN_CI_SHA256: {value: "$[[ inputs.sha256 ]]", expand: false}
    HAGEN_CI_DIRECTORY: {value: "$[[ inputs.directory ]]", expand: false}
    HAGEN_CI_BLUEPRINT: {value: "$[[ inputs.blueprint ]]", expand: false}
    HAGEN_CI_FILES: {value: "$[[ inputs.files ]]", expand: false}
    HAGEN_CI_OUTPUTS: {value: "$[[ inputs.outputs ]]", expand: false}
    HAGEN_CI_CHECK_ARGS: {value: "$[[ inputs.check-args ]]", expand: false}
    HAGEN_CI_FAIL_ON: {value: "$[[ inputs.fail-on ]]", expand: false}
    HAGEN_CI_MAX_RISK: {value: "$[[ inputs.max-risk ]]", expand: false}
    HAGEN_CI_ACCEPT_LABEL: {value: "$[[ inputs.accept-label ]]", expand: false}
    HAGEN_CI_BRANCH_WAIT: {value: "$[[ inputs.branch-wait ]]", expand: false}
    HAGEN_CI_BOTS: {value: "$[[ inputs.bots ]]", expand: false}
    HAGEN_CI_NAME: {value: "$[[ inputs.name ]]", expand: false}
  script:
    # A variable of GitLab cannot be a boolean. These inputs can only be true or false.
    - export HAGEN_CI_SINCE=$[[ inputs.since ]] HAGEN_CI_COMMENT=$[[ inputs.comment ]]
    - export HAGEN_CI_FAIL_ON_REGRESSION=$[[ inputs.fail-on-regression ]]
    - for tool in bash curl git jq; do command -v "$tool" > /dev/null || apk add --quiet --no-cache "$tool"; done
    - work=$(mktemp -d)
    # A component brings no files with it. This is a copy of ../scripts/fetch, and the release has the other scripts.
    - |
      cat > "$work/fetch" <<'FETCH'
      #!/usr/bin/env bash
      # fetch DIR: downloads a release of hagen, verifies its checksum and unpacks it into DIR.
      # It needs no other script, because templates/hagen.yml holds a copy of it.
      set -eo pipefail
      die() { echo "error: $*" >&2; exit 2; }
      sha256() { if command -v sha256sum > /dev/null; then sha256sum; else shasum -a 256; fi < "$1" | cut -c1-64; }

      version=${HAGEN_CI_VERSION#v}
      if [ -z "$version" ]; then
          folder=$(cd -- "${HAGEN_CI_DIRECTORY:-.}" && pwd)
          until [ -f "$folder/.hagen.yaml" ] || [ -e "$folder/.git" ] || [ -z "$folder" ]; do folder=${folder%/*}; done
          if [ -f "$folder/.hagen.yaml" ]; then
              version=$(LC_ALL=C tr -d " \"'\r\357\273\277" < "$folder/.hagen.yaml" | sed -n 's/#.*//; s/^version:[=v]\{0,1\}//p')
          fi
      fi
      [[ $version =~ ^[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.-]+)?$ ]] ||
          die "'$version' is not an exact version; set one such as 0.2.0 in .hagen.yaml or in the input 'version'"

      case $(uname -sm) in
          'Linux x86_64') target=x86_64-unknown-linux-musl ;;
          'Linux aarch64') target=aarch64-unknown-linux-musl ;;
          'Darwin x86_64') target=x86_64-apple-darwin ;;
          'Darwin arm64') target=aarch64-apple-darwin ;;
          MINGW* | MSYS*) target=x86_64-pc-windows-msvc ;;
          *) die "hagen has no release for $(uname -sm)" ;;
      esac
      archive=hagen-$version-$target.tar.gz
      releases=${HAGEN_CI_RELEASES%/}
      [ -n "$releases" ] || die "the address of hagen's releases is unknown; set the input 'releases'"

      # get URL TYPE: the token goes through a pipe, so no list of processes shows it.
      get() {
          printf '%s\n' "Accept: $2" ${HAGEN_RELEASES_TOKEN:+"Authorization: Bearer $HAGEN_RELEASES_TOKEN"} |
              curl --fail --silent --show-error --location --retry 3 --max-time 300 --header @- --output download --url "$1" ||
              die "hagen $version cannot be downloaded; look at the inputs 'version' and 'releases'"
      }
      mkdir -p "$1"
      cd "$1"
      for file in SHA256SUMS "$archive"; do
          url=$releases/v$version/$file
          # GitHub serves the releases of a private repository through its API only.
          if [[ $releases == */repos/*/releases ]]; then
              get "$releases/tags/v$version" application/json
              url=$releases/assets/$(jq -j --arg name "$file" '.assets[] | select(.name == $name) | .id' download)
          fi
          get "$url" application/octet-stream
          mv download "$file"
      done
      [ -z "$HAGEN_CI_SHA256" ] || [ "$HAGEN_CI_SHA256" = "$(sha256 SHA256SUMS)" ] ||
          die "SHA256SUMS of hagen $version does not have the checksum that the input 'sha256' names"
      grep -Fxq "$(sha256 "$archive")  $archive" SHA256SUMS || die "$archive does not have the checksum that SHA256SUMS names"
      tar -xzf "$archive" --strip-components 1
      rm "$archive"
      ./hagen --version
      FETCH
    - bash "$work/fetch" "$work"
    - export PATH="$work:$PATH" HAGEN_CI_REPORTS="$CI_PROJECT_DIR/.hagen-reports"
    - status=0
    - for script in judge comment refresh; do bash "$work/ci/$script" || status=$?; done
    - rm -rf "$work"
    - exit "$status"
  artifacts:
    when: always
    paths: [.hagen-reports/report.md]
    reports:
      codequality: .hagen-reports/code-quality.json
      junit: .hagen-reports/junit.xml
