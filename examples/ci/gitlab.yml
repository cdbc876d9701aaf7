# Add this to .gitlab-ci.yml, and replace GROUP/hagen and the address with those that you take hagen from.
# The masked variable HAGEN_TOKEN allows the comment, and HAGEN_PUSH_TOKEN allows the push. README.md beside this file has the rest.

# hagen's job runs in a merge request pipeline, and GitLab then decides on the merge by that pipeline alone. These rules add your
# jobs to it, unless they have `rules` or `only`. If you have `workflow:rules` already, add only the first rule to them.
workflow:
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
    - when: always
include:
  - project: GROUP/hagen
    ref: v0.7.0
    file: examples/ci/templates/hagen.yml
    inputs:
      releases: https://github.com/OWNER/hagen/releases/download
      # The job stops data loss, an outage, a broken objective and a new error by default. This adds new warnings.
      fail-on: warning
      bots: renovate-bot
