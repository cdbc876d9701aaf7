---
apiVersion: v1
kind: Pod
metadata: {name: cache}
spec:
  containers:
    - {name: c0, image: 'mirror.example.com/bitnami/redis:7.2.4'}
    - {name: c1, image: 'bitnamilegacy/redis:7.2.4'}
    - {name: c2, image: 'bitnami/redis:latest'}
    - {name: c3, image: 'bitnami/redis:${TAG}'}
    - {name: c4, image: '${REGISTRY}/bitnami/redis:7.2.4'}
    - {name: c5, image: 'bitnami/sealed-secrets-controller:0.27.1'}
