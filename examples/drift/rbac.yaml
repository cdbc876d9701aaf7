# What the watch may do: read what hagen renders, and ask for dry runs of an apply.
#
# The API server asks for the right to `patch` for a dry run as well, and has none that allows dry runs alone: whoever has this
# token could change these objects. Without the `patch` below, hagen compares by its own knowledge of defaults, and says so.
apiVersion: v1
kind: Namespace
metadata:
  name: hagen-drift
  labels:
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: hagen-drift
  namespace: hagen-drift
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: hagen-drift
rules:
  - apiGroups: ['']
    resources: [configmaps, namespaces, serviceaccounts, services]
    verbs: [get, list, patch]
  # Whom a policy would cut off, which pods wait for a restart, and which volumes are too small.
  - apiGroups: ['']
    resources: [persistentvolumeclaims, pods]
    verbs: [list]
  - apiGroups: [apps]
    resources: [deployments, statefulsets]
    verbs: [get, list, patch]
  # These kinds are only searched for leftover objects.
  - apiGroups: [apps]
    resources: [daemonsets]
    verbs: [list]
  - apiGroups: [chaos-mesh.org]
    resources: ['*']
    verbs: [list]
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [get, list, patch]
  - apiGroups: [batch]
    resources: [cronjobs, jobs]
    verbs: [get, list, patch]
  - apiGroups: [networking.k8s.io]
    resources: [ingresses, networkpolicies]
    verbs: [get, list, patch]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, patch]
  - apiGroups: [scheduling.k8s.io]
    resources: [priorityclasses]
    verbs: [get, list, patch]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get, list, patch]
  # Roles are read alone: to apply one, even as a dry run, the token would need every right that the role gives.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterrolebindings, clusterroles, rolebindings, roles]
    verbs: [get, list]
  # After a recovery, the policy that refuses former trees. It is read alone: whoever may patch it may switch it off.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingadmissionpolicies, validatingadmissionpolicybindings]
    verbs: [get, list]
  # Custom resources, of those that the blueprint uses.
  - apiGroups: [barmancloud.cnpg.io, postgresql.cnpg.io, cert-manager.io, external-secrets.io, gateway.networking.k8s.io, gateway.envoyproxy.io, keda.sh, monitoring.coreos.com, networking.istio.io, security.istio.io]
    resources: ['*']
    verbs: [get, list, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: hagen-drift
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: hagen-drift
subjects:
  - kind: ServiceAccount
    name: hagen-drift
    namespace: hagen-drift
---
# Lets hagen read the settings of Patroni and Redis in their pods. Whoever has this permission can also read the passwords and the data
# there, so bind it in the blueprint's namespace only (README.md).
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: hagen-drift-datastores
rules:
  - apiGroups: ['']
    resources: [pods/exec]
    verbs: [create, get]
