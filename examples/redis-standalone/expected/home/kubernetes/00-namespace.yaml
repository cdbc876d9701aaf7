# The namespace, the priorities of its tiers, and a default deny in both directions. Each workload allows the traffic it needs.
apiVersion: v1
kind: Namespace
metadata:
  name: notes
  labels:
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/part-of: notes
    hagen.dev/region: home
    pod-security.kubernetes.io/audit: restricted
    pod-security.kubernetes.io/audit-version: latest
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/enforce-version: latest
    pod-security.kubernetes.io/warn: restricted
    pod-security.kubernetes.io/warn-version: latest
  annotations:
    # Stop GitOps tools from deleting the namespace, which would delete everything in it, including data.
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
---
# Deny all traffic that no other NetworkPolicy allows (R-K8-39).
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: namespace.default-deny
  namespace: notes
  labels:
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/part-of: notes
    hagen.dev/region: home
spec:
  podSelector: {}
  policyTypes: [Ingress, Egress]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: namespace.allow-dns
  namespace: notes
  labels:
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/part-of: notes
    hagen.dev/region: home
  annotations:
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  podSelector: {}
  policyTypes: [Egress]
  egress:
    # Cluster DNS, and the node-local cache if it runs on the pod network.
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: kube-system
          podSelector:
            matchExpressions:
              - {key: k8s-app, operator: In, values: [kube-dns, node-local-dns]}
      ports:
        - {protocol: UDP, port: 53}
        - {protocol: TCP, port: 53}
    # OpenShift DNS, whose pods listen on a different port than their Service.
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: openshift-dns
      ports:
        - {protocol: UDP, port: 5353}
        - {protocol: TCP, port: 5353}
    # On other clusters the node answers, on a link-local address or that of the DNS Service. No selector matches it (F-K8-17).
    - to:
        - ipBlock:
            cidr: '10.0.0.0/8'
        - ipBlock:
            cidr: '172.16.0.0/12'
        - ipBlock:
            cidr: '192.168.0.0/16'
        - ipBlock:
            cidr: '100.64.0.0/10'
        - ipBlock:
            cidr: '169.254.0.0/16'
        - ipBlock:
            cidr: fc00::/7
      ports:
        - {protocol: UDP, port: 53}
        - {protocol: TCP, port: 53}
