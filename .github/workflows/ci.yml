# What every change of hagen must pass: the same as `.ci/run` on one's own machine.
name: ci
on: [push, pull_request]
permissions:
  contents: read
jobs:
  run:
    # The real consumers are installed for Debian 12, as root.
    runs-on: ubuntu-latest
    container:
      image: rust:1-bookworm
      # The consumers create network and mount namespaces.
      options: --cap-add SYS_ADMIN --cap-add NET_ADMIN --security-opt apparmor=unconfined
    timeout-minutes: 120
    env:
      CI: "true"
    steps:
      - uses: actions/checkout@v4
      # The installer of the real consumers needs Go and Python.
      - uses: actions/setup-go@v5
        with:
          go-version: "1.26"
      - run: apt-get update && apt-get install -y --no-install-recommends python3 python3-venv
      - run: rustup component add clippy rustfmt
      - run: .ci/run
