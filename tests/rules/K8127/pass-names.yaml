---
apiVersion: v1
kind: ConfigMap
metadata: {name: 'web.front'}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: '${APP}_web'}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: 'web-VERSION'}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: '{{ app_name }}'}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: '__name__'}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: 'aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa'}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: 'system:web_front'}
---
apiVersion: backstage.io/v1alpha1
kind: Component
metadata: {name: 'web_front'}
---
apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  containers:
    - {name: c0, ports: [{name: http-metrics-15, containerPort: 80}]}
