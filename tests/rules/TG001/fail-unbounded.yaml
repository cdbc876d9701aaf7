apiVersion: hagen.dev/v1
kind: Overlay
objectives:
  scenarios:
    edge-loss: {rto: 1h}  # expect: TG001
