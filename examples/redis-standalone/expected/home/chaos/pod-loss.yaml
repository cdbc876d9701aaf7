# One pod of a service is killed.
# Start it with `./run.sh pod-loss`. Applied alone it does nothing: it is paused, or waits for the script's label.
apiVersion: chaos-mesh.org/v1alpha1
kind: PodChaos
metadata:
  name: hagen-chaos
  namespace: notes
  annotations:
    experiment.chaos-mesh.org/pause: "true"
spec:
  action: pod-kill
  mode: one
  selector:
    namespaces:
      - notes
    podPhaseSelectors:
      - Running
    labelSelectors:
      app.kubernetes.io/component: service
      hagen.dev/chaos-target: chosen
      app.kubernetes.io/part-of: notes
  duration: '360s'
