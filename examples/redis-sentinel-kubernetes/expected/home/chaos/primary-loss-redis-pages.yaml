# The primary of the first shard of Redis pages loses its network.
# Start it with `./run.sh primary-loss-redis-pages`. Applied alone it does nothing: it is paused, or waits for the script's label.
apiVersion: chaos-mesh.org/v1alpha1
kind: NetworkChaos
metadata:
  name: hagen-chaos
  namespace: cache
  annotations:
    experiment.chaos-mesh.org/pause: "true"
spec:
  action: partition
  direction: both
  mode: all
  selector:
    namespaces:
      - cache
    podPhaseSelectors:
      - Running
    labelSelectors:
      app.kubernetes.io/instance: redis-pages
      app.kubernetes.io/component: cache
      hagen.dev/chaos-target: chosen
      app.kubernetes.io/part-of: cache
  duration: '420s'
