# Each node has room for one pod with its sidecar, and the autoscaler may ask for nine.
apiVersion: hagen.dev/v1
kind: Overlay
regions:
  us-east-1:
    nodes: {count: 30, cpu: "8", memory: 32Gi}
services:
  api:
    replicas: {min: 3, max: 9}  # expect: K8131
    kubernetes:
      eligibleNodes: {us-east-1a: 2, us-east-1b: 2, us-east-1c: 2, eu-west-1a: 2, eu-west-1b: 2, eu-west-1c: 2}
      pod:
        nodeSelector: {pool: apps}
        containers: [{name: cache, resources: {requests: {memory: 20Gi}}}]
