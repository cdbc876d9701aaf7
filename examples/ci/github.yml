# Copy this file to .github/workflows/hagen.yml, and replace OWNER/hagen with the repository that you take hagen from.
# .hagen.yaml names the version and the paths; README.md beside this file has the inputs that do the same.
name: hagen
on:
  pull_request:
    # The label `hagen-accept-risk` lets an intended risk pass.
    types: [opened, synchronize, reopened, labeled, unlabeled]
  merge_group:
  # Code scanning holds a pull request against what it knows of main.
  push:
    branches: [main]
permissions:
  contents: read
  pull-requests: write # for the comment and the current labels
  security-events: write # for code scanning
  actions: read # for code scanning in a private repository
# An older run must not write its comment over that of a newer one.
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  hagen:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: OWNER/hagen/examples/ci@v0.7.0
        with:
          # The job stops data loss, an outage, a broken objective and a new error by default. This adds new warnings.
          fail-on: warning
          # The action renders again on the branches of these bots. Leave both inputs out if it must never push.
          bots: |
            renovate[bot]
            dependabot[bot]
          push-token: ${{ secrets.HAGEN_PUSH_TOKEN }}
