# Hooks for pre-commit; examples/ci/README.md tells how to use them. They run the hagen that is in PATH, because a build takes
# ten minutes. `version` in .hagen.yaml keeps everybody on the same one.
- id: hagen-check
  name: hagen check
  description: Judges the blueprint and the files that .hagen.yaml names.
  entry: hagen check
  language: system
  pass_filenames: false
  # A commit that only deletes a file can break something, too.
  always_run: true
  stages: [pre-commit, pre-merge-commit, pre-push, manual]
- id: hagen-files
  name: hagen check --files
  description: Judges the hand-written files of a commit together with their neighbours.
  entry: hagen check --changed
  # The names of the files follow, so `args` of your own must end with --files.
  args: [--files]
  language: system
  types: [text]
  require_serial: true
  stages: [pre-commit, pre-merge-commit, pre-push, manual]
- id: hagen-diff
  name: hagen diff --files
  description: Stops a dangerous change to hand-written manifests, such as a deleted database.
  entry: hagen diff --files --against git:HEAD
  # .hagen.yaml names the files. `args` of your own replace these, so repeat them beside `--files=PATH`.
  args: [--max-risk=rolling-restart, --fail-on-regression]
  language: system
  pass_filenames: false
  always_run: true
  # Before a push, the change is part of HEAD already.
  stages: [pre-commit, manual]
- id: hagen-render
  name: hagen render
  description: Renders the committed tree again.
  entry: hagen render
  language: system
  pass_filenames: false
  always_run: true
  stages: [pre-commit, pre-merge-commit, manual]
- id: hagen-render-check
  name: hagen render --check
  description: Fails when the committed tree is stale, and writes nothing.
  entry: hagen render --check
  language: system
  pass_filenames: false
  always_run: true
  stages: [pre-commit, pre-merge-commit, pre-push, manual]
