apiVersion: v1
kind: Pod
metadata: {name: jobs}
spec:
  containers:
    - name: redis
      image: redis:7.4.1
      args: [--appendonly, "yes"]
      resources: {limits: {memory: 1Gi}}  # expect: RD015
