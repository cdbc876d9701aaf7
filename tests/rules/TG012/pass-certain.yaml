apiVersion: hagen.dev/v1
kind: Overlay
objectives:
  scenarios:
    bad-deployment: {rto: 5m}
