# The members of PostgreSQL main cannot reach the Kubernetes API.
# Start it with `./run.sh consensus-loss-postgres-main`. Applied alone it does nothing: it is paused, or waits for the script's label.
apiVersion: chaos-mesh.org/v1alpha1
kind: NetworkChaos
metadata:
  name: hagen-chaos
  namespace: minimal
  annotations:
    experiment.chaos-mesh.org/pause: "true"
spec:
  action: partition
  direction: to
  mode: all
  selector:
    namespaces:
      - minimal
    podPhaseSelectors:
      - Running
    labelSelectors:
      app.kubernetes.io/instance: postgres-main
      app.kubernetes.io/component: database
      app.kubernetes.io/part-of: minimal
  externalTargets:
    - kubernetes.default.svc
  duration: '2760s'
