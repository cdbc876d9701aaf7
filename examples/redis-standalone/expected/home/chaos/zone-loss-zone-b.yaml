# All pods of the namespace in zone-b lose their network.
# Start it with `./run.sh zone-loss-zone-b`. Applied alone it does nothing: it is paused, or waits for the script's label.
apiVersion: chaos-mesh.org/v1alpha1
kind: NetworkChaos
metadata:
  name: hagen-chaos
  namespace: notes
  annotations:
    experiment.chaos-mesh.org/pause: "true"
spec:
  action: partition
  direction: both
  mode: all
  selector:
    namespaces:
      - notes
    podPhaseSelectors:
      - Running
    nodeSelectors:
      topology.kubernetes.io/zone: zone-b
  duration: '3960s'
