# The pager is all there is.
apiVersion: hagen.dev/v1
kind: Overlay
operations:
  slack: null
  escalation: [on-call]  # expect: AL120
