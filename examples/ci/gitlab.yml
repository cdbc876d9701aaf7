# Add this to .gitlab-ci.yml, and replace GROUP/hagen and the address with those that you take hagen from.
# The masked variable HAGEN_TOKEN allows the comment, and HAGEN_PUSH_TOKEN allows the push. README.md beside this file has the rest.
include:
  - project: GROUP/hagen
    ref: v0.5.0
    file: examples/ci/templates/hagen.yml
    inputs:
      releases: https://github.com/OWNER/hagen/releases/download
      since: true
      fail-on: warning
      max-risk: rolling-restart
      fail-on-regression: true
      bots: renovate-bot
