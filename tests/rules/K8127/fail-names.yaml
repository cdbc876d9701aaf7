---
apiVersion: v1
kind: ConfigMap
metadata: {name: 'web_front'}  # expect: K8127
---
apiVersion: v1
kind: Service
metadata: {name: 'web.front'}  # expect: K8127
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: 'aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa'}  # expect: K8127
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: 'webFront'}  # expect: K8127
---
apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  containers:
    - {name: c0, ports: [{name: 'http-remote-write', containerPort: 80}]}  # expect: K8127
    - {name: c1, ports: [{name: '80', containerPort: 80}]}  # expect: K8127
