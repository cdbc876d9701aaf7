# The namespace, the priorities of its tiers, and a default deny in both directions. Each workload allows the traffic it needs.
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels:
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/part-of: shop
    hagen.dev/region: home
    pod-security.kubernetes.io/audit: restricted
    pod-security.kubernetes.io/audit-version: latest
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/enforce-version: latest
    pod-security.kubernetes.io/warn: restricted
    pod-security.kubernetes.io/warn-version: latest
  annotations:
    hagen.dev/epoch: '2'
    # Stop GitOps tools from deleting the namespace, which would delete everything in it, including data.
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
---
# Refuses manifests from before the last recovery, which would lead clients to an old primary, or WAL to an abandoned
# archive. It holds no epoch itself, because no policy can protect a policy. To go back on purpose, delete the binding.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: hagen-epoch-shop
  labels:
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/part-of: shop
    hagen.dev/region: home
  annotations:
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: shop
    resourceRules:
      - {apiGroups: ['*'], apiVersions: ['*'], operations: [CREATE, UPDATE], resources: ['*'], scope: Namespaced}
      - {apiGroups: [''], apiVersions: ['*'], operations: [UPDATE], resources: [namespaces], scope: Cluster}
    excludeResourceRules:
      - {apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: [endpoints, events, leases, persistentvolumeclaims, pods, secrets], scope: Namespaced}
      - {apiGroups: [''], apiVersions: ['*'], operations: ['*'], resources: [configmaps], resourceNames: [hagen-recover], scope: Namespaced}
      - {apiGroups: [chaos-mesh.org], apiVersions: ['*'], operations: ['*'], resources: ['*'], scope: Namespaced}
  matchConditions:
    # Controllers copy labels and annotations to what they make.
    - name: not-made-by-a-controller
      expression: "!has(object.metadata.ownerReferences)"
  variables:
    - name: system
      expression: '"shop"'
    # The databases and their clients. Manifests from before hagen have these names, but none of its labels.
    - name: namedObjects
      expression: '[]'
    # The variables that lead those clients to their datastores.
    - name: connectionVariables
      expression: '[]'
    - name: isNamed
      expression: "request.kind.kind + '/' + object.metadata.?name.orValue('') in variables.namedObjects"
    # Each of the following pairs has the value after the write, and then the value before it.
    - name: versions
      expression: "[object, oldObject != null ? oldObject : object]"
    - name: labelled
      expression: |
        variables.versions.map(o, o.metadata.?labels[?'app.kubernetes.io/managed-by'].orValue('') == 'hagen'
          && o.metadata.?labels[?'app.kubernetes.io/part-of'].orValue('') == variables.system)
    - name: lastApplied
      expression: "variables.versions.map(o, o.metadata.?annotations[?'kubectl.kubernetes.io/last-applied-configuration'].orValue(''))"
    - name: epochOwners
      expression: |
        variables.versions.map(o, o.metadata.?managedFields.orValue([]).filter(m,
          m.?fieldsV1[?'f:metadata'][?'f:annotations'][?'f:hagen.dev/epoch'].hasValue()))
    - name: archives
      expression: |
        variables.versions.map(o, [
          dyn(o.?spec.?plugins.orValue([]).filter(p, p.?enabled.orValue(true) && p.?isWALArchiver.orValue(false)).map(p, p.name)),
          dyn(o.?spec.?plugins.orValue([]).filter(p, p.?parameters.?barmanObjectName.hasValue()).map(p, p.parameters)),
          dyn(o.?spec.?backup.?barmanObjectStore.orValue(dyn(''))),
          dyn(o.?spec.?configuration.?destinationPath.orValue('')),
          dyn(o.?spec.?configuration.?endpointURL.orValue(''))])
    - name: containers
      expression: |
        variables.versions.map(o, o.?spec.?jobTemplate.orValue(o).?spec.?template.?spec.orValue({}))
          .map(pod, pod.?initContainers.orValue([]) + pod.?containers.orValue([]))
    # A value or an argument with a reference to a variable may be an address too.
    - name: connections
      expression: |
        variables.containers.map(all, all.map(c,
          c.?env.orValue([]).filter(e, e.name in variables.connectionVariables || e.?value.orValue('').contains('$('))
          + (c.?command.orValue([]) + c.?args.orValue([])).filter(word, word.contains('$('))
          + c.?envFrom.orValue([])).filter(settings, size(settings) > 0))
    - name: connectionData
      expression: "variables.versions.map(o, variables.connectionVariables.map(name, o.?data[?name].orValue('')))"
    - name: writer
      expression: "request.?options.?fieldManager.orValue('')"
    - name: offered
      expression: "object.metadata.?annotations[?'hagen.dev/epoch'].orValue('')"
    # An existing object keeps its own epoch or gets a later one. A new object needs that of the namespace.
    - name: needed
      expression: |
        !variables.isNamed && !(true in variables.labelled) ? 0
          : oldObject != null ? int(oldObject.metadata.?annotations[?'hagen.dev/epoch'].orValue('0'))
          : int(namespaceObject.metadata.?annotations[?'hagen.dev/epoch'].orValue('0'))
    # A write without any epoch leaves the annotation in place, so the annotation alone does not show who has the epoch.
    # A recovery changes single fields under two field managers of its own. `kubectl edit` only copies the live object.
    - name: bringsEpoch
      expression: |
        variables.offered != '' && (oldObject == null || int(variables.offered) > variables.needed
          || variables.writer in ['hagen-recover', 'hagen-stage']
          || variables.epochOwners[0].exists(m, m.operation == 'Apply' && m.?manager.orValue('') == variables.writer)
          || variables.lastApplied[0] != variables.lastApplied[1] && variables.lastApplied[0].contains('hagen.dev/epoch')
            && variables.writer != 'kubectl-edit')
    - name: serverSideApply
      expression: |
        object.metadata.?managedFields.orValue([]).filter(m, m.operation == 'Apply' && m.?manager.orValue('') == variables.writer)
    - name: appliesLabels
      expression: "variables.serverSideApply.exists(m, m.?fieldsV1[?'f:metadata'][?'f:labels'][?'f:app.kubernetes.io/managed-by'].hasValue())"
    # A server-side apply takes each field that it changes from its owner. Controllers may add fields, and may scale.
    - name: overridesFields
      expression: |
        oldObject != null && variables.serverSideApply != oldObject.metadata.?managedFields.orValue([]).filter(m,
          m.operation == 'Apply' && m.?manager.orValue('') == variables.writer)
        && variables.epochOwners[1].exists(before, !variables.epochOwners[0].exists(after,
          after.?manager == before.?manager && after.operation == before.operation
          && ['f:spec', 'f:data'].all(part, before.fieldsV1[?part].orValue({}).all(field, field in ['f:replicas', 'f:instances']
            || after.fieldsV1[?part][?field] == before.fieldsV1[?part][?field]))))
    - name: clientSideWithout
      expression: |
        !variables.lastApplied[0].contains('hagen.dev/epoch') && (variables.writer == 'kubectl-client-side-apply'
          || variables.lastApplied[0] != '' && variables.lastApplied[0] != variables.lastApplied[1])
    # Programs such as Patroni create objects with hagen's labels and no epoch. Helm replaces one of those labels.
    - name: isStale
      expression: |
        (variables.offered == '' ? oldObject != null || variables.isNamed : int(variables.offered) < variables.needed)
        || !variables.bringsEpoch && (variables.appliesLabels || variables.overridesFields || variables.clientSideWithout
          || variables.labelled[1] && !variables.labelled[0])
    - name: redirects
      expression: |
        variables.isNamed && (variables.archives[0] != variables.archives[1] || variables.connections[0] != variables.connections[1]
          || variables.connectionData[0] != variables.connectionData[1])
  validations:
    - expression: "variables.needed == 0 || !variables.isStale"
      messageExpression: "'this was rendered before the last recovery: apply a tree of epoch ' + string(variables.needed) + ' or later'"
    # A patch does not show whether it comes from a person or from old manifests, so its effect decides.
    - expression: "variables.needed == 0 || variables.bringsEpoch || !variables.redirects"
      messageExpression: |
        'this could undo the last recovery, because it changes an archive or the connection of a client: make the change in the blueprint, and apply its output of epoch '
          + string(variables.needed) + ' or later'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: hagen-epoch-shop
  labels:
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/part-of: shop
    hagen.dev/region: home
  annotations:
    argocd.argoproj.io/sync-options: 'Prune=false,Delete=false'
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  policyName: hagen-epoch-shop
  validationActions: [Deny]
---
# Deny all traffic that no other NetworkPolicy allows (R-K8-39).
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: namespace.default-deny
  namespace: shop
  labels:
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/part-of: shop
    hagen.dev/region: home
  annotations:
    hagen.dev/epoch: '2'
spec:
  podSelector: {}
  policyTypes: [Ingress, Egress]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: namespace.allow-dns
  namespace: shop
  labels:
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/part-of: shop
    hagen.dev/region: home
  annotations:
    hagen.dev/epoch: '2'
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
