# The leader of PostgreSQL catalog keeps its clients, but loses the rest of its cluster.
# Start it with `./run.sh network-partition-postgres-catalog`. Applied alone it does nothing: it is paused, or waits for the script's label.
apiVersion: chaos-mesh.org/v1alpha1
kind: NetworkChaos
metadata:
  name: hagen-chaos
  namespace: store
  annotations:
    experiment.chaos-mesh.org/pause: "true"
spec:
  action: partition
  direction: both
  mode: all
  selector:
    namespaces:
      - store
    podPhaseSelectors:
      - Running
    labelSelectors:
      app.kubernetes.io/instance: postgres-catalog
      app.kubernetes.io/component: database
      hagen.dev/chaos-target: chosen
      app.kubernetes.io/part-of: store
  target:
    mode: all
    selector:
      namespaces:
        - store
      podPhaseSelectors:
        - Running
      labelSelectors:
        app.kubernetes.io/instance: postgres-catalog
        app.kubernetes.io/part-of: store
      expressionSelectors:
        - key: app.kubernetes.io/component
          operator: In
          values:
            - consensus
            - database
        - key: hagen.dev/chaos-target
          operator: DoesNotExist
  duration: '660s'
