---
apiVersion: v1
kind: Pod
metadata: {name: cache}
spec:
  containers:
    - {name: c0, image: 'bitnami/redis:7.2.4'}  # expect: K8133
    - {name: c1, image: 'docker.io/bitnami/kubectl:1.30'}  # expect: K8133
    - {name: c2, image: 'registry-1.docker.io/bitnami/redis:7.4.1-debian-12-r0'}  # expect: K8133
