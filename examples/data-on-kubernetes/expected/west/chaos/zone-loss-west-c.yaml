# All pods of the namespace in west-c lose their network.
# Start it with `./run.sh zone-loss-west-c`. Applied alone it does nothing: it is paused, or waits for the script's label.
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
    nodeSelectors:
      topology.kubernetes.io/zone: west-c
  duration: '660s'
