apiVersion: apps/v1
kind: Deployment
metadata: {name: web, labels: {tier: front}}
spec:
  template:
    spec:
      containers: [{name: web, image: "web:1", ports: [{containerPort: 80}], envFrom: [{configMapRef: {name: a}}]}]
===
resources: [base.yaml]
namespace: shop
namePrefix: eu-
labels: [{pairs: {app: web}, includeSelectors: true}]
images: [{name: web, newTag: "2"}]
replicas: [{name: web, count: 3}]
configMapGenerator: [{name: a, literals: [A=b], envs: [base.yaml], files: [key=base.yaml]}]
patches:
  - target: {kind: Deployment, name: "w.*", labelSelector: "tier in (front), !old"}
    patch: |
      - {op: add, path: /spec/template/spec/containers/-, value: {name: b}}
      - {op: copy, from: /spec/template, path: /spec/a~1b}
      - {op: move, from: /spec/a~1b, path: /spec/c}
      - {op: test, path: /kind, value: Deployment}
      - {op: replace, path: /spec/template/spec/containers/0/name, value: a}
      - {op: remove, path: /spec/c}
  - patch: |
      kind: Deployment
      apiVersion: apps/v1
      metadata: {name: web}
      spec: {template: {spec: {containers: [{name: b, $patch: delete}], volumes: [{$patch: replace}]}}}
