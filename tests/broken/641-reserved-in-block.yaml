apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: broken}
regions:
  home: {role: primary, zones: [a, b, c]}
services:
  web:
    image: example.com/web:1
    port: 8080
    env: {MODE: fast}
    workloadIdentity: arn:aws:iam::204817395516:role/web
    kubernetes:
      metadata:
        annotations: {argocd.argoproj.io/sync-wave: "3"}  # expect: BP641
      podMetadata:
        labels: {app.kubernetes.io/name: other}  # expect: BP641
      spec:
        replicas: 1  # expect: BP641
        paused: true  # expect: BP641
      container:
        env: [{name: MODE, value: slow}]  # expect: BP641
        resources: {requests: {cpu: 10m}}  # expect: BP641
        readinessProbe: {periodSeconds: 60}  # expect: BP641
        lifecycle: {preStop: {exec: {command: [stop]}}}  # expect: BP641
      pod:
        nodeName: one  # expect: BP641
        hostNetwork: true  # expect: BP641
        serviceAccountName: own  # expect: BP641
        nodeSelector: {topology.kubernetes.io/zone: d}  # expect: BP641
        tolerations:
          - {key: apps, operator: Exists}
          - {operator: Exists}  # expect: BP641
  report:
    image: example.com/web:1
    schedule: "0 2 * * *"
    kubernetes:
      spec: {suspend: false}  # expect: BP641
