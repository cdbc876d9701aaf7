# The leader of PostgreSQL main keeps its clients, but loses the rest of its cluster.
# Start it with `./run.sh network-partition-postgres-main`. Applied alone it does nothing: it is paused, or waits for the script's label.
apiVersion: chaos-mesh.org/v1alpha1
kind: NetworkChaos
metadata:
  name: hagen-chaos
  namespace: minimal
  annotations:
    experiment.chaos-mesh.org/pause: "true"
spec:
  action: partition
  direction: both
  mode: all
  selector:
    namespaces:
      - minimal
    podPhaseSelectors:
      - Running
    labelSelectors:
      app.kubernetes.io/instance: postgres-main
      app.kubernetes.io/component: database
      hagen.dev/chaos-target: chosen
      app.kubernetes.io/part-of: minimal
  target:
    mode: all
    selector:
      namespaces:
        - minimal
      podPhaseSelectors:
        - Running
      labelSelectors:
        app.kubernetes.io/instance: postgres-main
        app.kubernetes.io/part-of: minimal
      expressionSelectors:
        - key: app.kubernetes.io/component
          operator: In
          values:
            - consensus
            - database
        - key: hagen.dev/chaos-target
          operator: DoesNotExist
  duration: '2760s'
