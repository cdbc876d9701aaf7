apiVersion: hagen.dev/v1
kind: Overlay
objectives:
  rto: 30m  # expect: TG101
operations:
  decision: {restore: null}
