# The GitHub action. github.yml shows its use, and README.md is its manual.
name: hagen
description: Checks a blueprint and hand-written files, keeps the committed output up to date, and reports what a pull request changes.
inputs:
  releases:
    description: The base URL of the releases, followed by vVERSION/FILE for a download. Defaults to the releases of this action's repository.
    default: ""
  releases-token:
    description: A token that may read private releases.
    default: ""
  version:
    description: The exact version of hagen. Defaults to the version in .hagen.yaml.
    default: ""
  sha256:
    description: The checksum of the release's SHA256SUMS, which pins the binaries of all platforms.
    default: ""
  directory:
    description: The folder that hagen runs in. All other paths are relative to it.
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
    default: "true"
  fail-on:
    description: The lowest level of a finding that stops a pull request, such as `warning`.
    default: ""
  max-risk:
    description: >-
      The highest risk with which a pull request may merge, such as `rolling-restart`. It applies to a blueprint and to
      hand-written manifests. `brief-outage` also lets patch updates of a blueprint's databases pass. An empty value turns
      this gate off.
    default: rolling-restart
  fail-on-regression:
    description: Stop a pull request that breaks, loosens or removes an objective.
    default: "true"
  accept-label:
    description: The label with which a reviewer lets one pull request pass these three gates.
    default: hagen-accept-risk
  comment:
    description: Keep one comment on the pull request.
    default: "true"
  bots:
    description: The accounts whose branches are rendered again, one on each line.
    default: ""
  name:
    description: A name that distinguishes this use of the action from others in the same repository.
    default: hagen
  sarif:
    description: Upload the findings to code scanning.
    default: "true"
  token:
    description: The token that writes the comment and reads the current labels.
    default: ${{ github.token }}
  comment-author:
    description: The account of `token`, if it is an app token.
    default: github-actions[bot]
  push-token:
    description: The token that pushes to the branch of a bot. GITHUB_TOKEN does not work, because its pushes do not start workflows.
    default: ""
outputs:
  reports:
    description: The folder with report.md and hagen.sarif.
    value: ${{ steps.fetch.outputs.reports }}
runs:
  using: composite
  steps:
    - name: Fetch hagen
      id: fetch
      shell: bash
      env:
        HAGEN_CI_RELEASES: ${{ inputs.releases }}
        HAGEN_CI_VERSION: ${{ inputs.version }}
        HAGEN_CI_SHA256: ${{ inputs.sha256 }}
        HAGEN_CI_DIRECTORY: ${{ inputs.directory }}
        HAGEN_RELEASES_TOKEN: ${{ inputs.releases-token }}
        OWN: ${{ github.action_repository }}
      run: |
        if [ -z "$HAGEN_CI_RELEASES" ] && [ -n "$OWN" ]; then
          HAGEN_CI_RELEASES=$GITHUB_SERVER_URL/$OWN/releases/download
          [ -z "$HAGEN_RELEASES_TOKEN" ] || HAGEN_CI_RELEASES=$GITHUB_API_URL/repos/$OWN/releases
          export HAGEN_CI_RELEASES
        fi
        work=$(mktemp -d "$RUNNER_TEMP/hagen.XXXXXX")
        bash "$GITHUB_ACTION_PATH/scripts/fetch" "$work/bin"
        echo "$work/bin" >> "$GITHUB_PATH"
        echo "reports=$work/reports" >> "$GITHUB_OUTPUT"
    - name: Check and compare
      id: judge
      shell: bash
      env:
        HAGEN_CI_FORGE: github
        HAGEN_CI_REPORTS: ${{ steps.fetch.outputs.reports }}
        HAGEN_CI_NAME: ${{ inputs.name }}
        HAGEN_CI_DIRECTORY: ${{ inputs.directory }}
        HAGEN_CI_BLUEPRINT: ${{ inputs.blueprint }}
        HAGEN_CI_FILES: ${{ inputs.files }}
        HAGEN_CI_OUTPUTS: ${{ inputs.outputs }}
        HAGEN_CI_CHECK_ARGS: ${{ inputs.check-args }}
        HAGEN_CI_SINCE: ${{ inputs.since }}
        HAGEN_CI_FAIL_ON: ${{ inputs.fail-on }}
        HAGEN_CI_MAX_RISK: ${{ inputs.max-risk }}
        HAGEN_CI_FAIL_ON_REGRESSION: ${{ inputs.fail-on-regression }}
        HAGEN_CI_ACCEPT_LABEL: ${{ inputs.accept-label }}
        HAGEN_TOKEN: ${{ inputs.token }}
      run: bash "$GITHUB_ACTION_PATH/scripts/judge"
    - name: Comment
      if: ${{ !cancelled() && steps.fetch.outcome == 'success' }}
      shell: bash
      env:
        HAGEN_CI_FORGE: github
        HAGEN_CI_REPORTS: ${{ steps.fetch.outputs.reports }}
        HAGEN_CI_NAME: ${{ inputs.name }}
        HAGEN_CI_DIRECTORY: ${{ inputs.directory }}
        HAGEN_CI_COMMENT: ${{ inputs.comment }}
        HAGEN_CI_COMMENT_AUTHOR: ${{ inputs.comment-author }}
        HAGEN_TOKEN: ${{ inputs.token }}
      run: bash "$GITHUB_ACTION_PATH/scripts/comment"
    # Not every repository has code scanning. The branch of a merge queue may be gone before the upload ends.
    - name: Upload to code scanning
      if: ${{ !cancelled() && inputs.sarif == 'true' && steps.judge.outputs.sarif != '' && github.event_name != 'merge_group' }}
      continue-on-error: true
      uses: github/codeql-action/upload-sarif@v4
      with:
        sarif_file: ${{ steps.judge.outputs.sarif }}
        category: ${{ inputs.name }}:${{ inputs.directory }}
    # This step is the last, because its push starts a run that cancels this one.
    - name: Render again for a bot
      if: ${{ !cancelled() && steps.fetch.outcome == 'success' && inputs.bots != '' }}
      shell: bash
      env:
        HAGEN_CI_FORGE: github
        HAGEN_CI_REPORTS: ${{ steps.fetch.outputs.reports }}
        HAGEN_CI_DIRECTORY: ${{ inputs.directory }}
        HAGEN_CI_BLUEPRINT: ${{ inputs.blueprint }}
        HAGEN_CI_OUTPUTS: ${{ inputs.outputs }}
        HAGEN_CI_BOTS: ${{ inputs.bots }}
        HAGEN_PUSH_TOKEN: ${{ inputs.push-token }}
      run: bash "$GITHUB_ACTION_PATH/scripts/refresh"
