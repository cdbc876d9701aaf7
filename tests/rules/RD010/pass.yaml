# Its own RPO wins over the global ones, in every scenario.
apiVersion: hagen.dev/v1
kind: Overlay
objectives:
  rpo: 0s
  scenarios: {zone-loss: {rpo: 0s}}
