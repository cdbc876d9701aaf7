# The controller of Chaos Mesh sends these requests, so no fault hits the observer. run.sh adds the address and the limit of the
# experiment.
apiVersion: chaos-mesh.org/v1alpha1
kind: StatusCheck
metadata:
  name: hagen-chaos
  namespace: notes
spec:
  type: HTTP
  mode: Continuous
  intervalSeconds: 2
  timeoutSeconds: 2
  recordsHistoryLimit: 300
