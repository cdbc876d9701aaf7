# The leader of PostgreSQL main loses its network.
# Start it with `./run.sh primary-loss-postgres-main`. Applied alone it does nothing: it is paused, or waits for the script's label.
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
  duration: '2760s'
