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
    - {name: c0, image: 'tools:1', command: [sh, -c, 'day=1; touch $${day} $day']}
    - {name: c1, image: 'tools:1', command: [sh, -c, 'echo ${DOMAIN}']}
    - {name: c2, image: 'tools:1', command: [sh, -c, 'ZONE=${ZONE}; echo ${ZONE}']}
    - {name: c3, image: 'tools:1', command: [sh, -c, 'echo ${REGION}'], env: [{name: REGION, value: eu}]}
---
apiVersion: v1
kind: Pod
metadata: {name: exempt, annotations: {kustomize.toolkit.fluxcd.io/substitute: disabled}}
spec:
  containers:
    - {name: c0, image: 'tools:1', command: [sh, -c, 'day=1; touch ${day}']}
