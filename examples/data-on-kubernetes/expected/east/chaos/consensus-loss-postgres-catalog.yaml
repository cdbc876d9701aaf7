# The members of PostgreSQL catalog cannot reach the Kubernetes API.
# Start it with `./run.sh consensus-loss-postgres-catalog`. Applied alone it does nothing: it is paused, or waits for the script's label.
apiVersion: chaos-mesh.org/v1alpha1
kind: NetworkChaos
metadata:
  name: hagen-chaos
  namespace: store
  annotations:
    experiment.chaos-mesh.org/pause: "true"
spec:
  action: partition
  direction: to
  mode: all
  selector:
    namespaces:
      - store
    podPhaseSelectors:
      - Running
    labelSelectors:
      app.kubernetes.io/instance: postgres-catalog
      app.kubernetes.io/component: database
      app.kubernetes.io/part-of: store
  externalTargets:
    - kubernetes.default.svc
  duration: '660s'
