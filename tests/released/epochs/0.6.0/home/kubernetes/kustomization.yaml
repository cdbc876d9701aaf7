# Everything that this region runs on Kubernetes: kubectl apply --server-side --field-manager=hagen -k .
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - '00-namespace.yaml'
  - '20-edge.yaml'
  - web.yaml
