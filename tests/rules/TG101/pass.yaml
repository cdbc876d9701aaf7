apiVersion: hagen.dev/v1
kind: Overlay
# RB001 and BK016 ask for these.
operations:
  decision: {regionFailover: null}
postgres:
  main: {data: null}
