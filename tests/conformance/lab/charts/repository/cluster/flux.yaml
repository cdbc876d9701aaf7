apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: flux, namespace: shop}
spec:
  chart:
    spec: {chart: db, version: ">= 1.0 < 2", sourceRef: {kind: HelmRepository, name: lab}}
  values:
    members: 1
---
apiVersion: source.toolkit.fluxcd.io/v1
kind: HelmRepository
metadata: {name: lab, namespace: shop}
spec: {url: "https://@ADDRESS@"}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: tag, namespace: shop}
spec:
  chartRef: {kind: OCIRepository, name: tag}
---
apiVersion: source.toolkit.fluxcd.io/v1
kind: OCIRepository
metadata: {name: tag, namespace: shop}
spec: {url: "oci://@ADDRESS@/lab/db", ref: {tag: 4.0.0_up1}}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: digest, namespace: shop}
spec:
  chartRef: {kind: OCIRepository, name: digest}
---
apiVersion: source.toolkit.fluxcd.io/v1
kind: OCIRepository
metadata: {name: digest, namespace: shop}
spec: {url: "oci://@ADDRESS@/lab/db", ref: {digest: "@DIGEST@"}}
