# The namespace denies all connections by default. This lets the probe reach the services; run.sh removes it afterwards.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: chaos.allow-probe
  namespace: notes
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: service
      app.kubernetes.io/part-of: notes
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: chaos-mesh
          podSelector:
            matchLabels:
              app.kubernetes.io/component: controller-manager
      ports:
        - {protocol: TCP, port: http}
