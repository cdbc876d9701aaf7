apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: jobs}
spec: {path: ./rules/K8134, postBuild: {substitute: {REGION: eu}}}
---
apiVersion: v1
kind: Pod
metadata: {name: dump}
spec:
  containers:
    - {name: c0, image: 'tools:1', command: [sh, -c, 'day=$(date +%F); touch ${day}']}  # expect: K8134
    - {name: c1, image: 'tools:1', command: [sh, -c, 'sleep ${WAIT}'], env: [{name: WAIT, value: '5'}]}  # expect: K8134
