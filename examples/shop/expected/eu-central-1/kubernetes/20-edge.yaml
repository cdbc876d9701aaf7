# External entry point.
# The Gateway API has no field for the minimum TLS version. Set TLS 1.2 in the configuration of the class
# (Istio: meshConfig.tlsDefaults.minProtocolVersion; its own default is TLS 1.2).
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: public
  namespace: shop
  labels:
    hagen.dev/after-jobs: 'true'
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/part-of: shop
    hagen.dev/region: eu-central-1
  annotations:
    argocd.argoproj.io/sync-options: PruneLast=true
    argocd.argoproj.io/sync-wave: '2'
spec:
  gatewayClassName: istio
  infrastructure:
    # Istio copies these to the Service, to get an internet-facing network load balancer that routes to all zones (R-LB-08).
    annotations:
      service.beta.kubernetes.io/aws-load-balancer-attributes: 'deletion_protection.enabled=true,load_balancing.cross_zone.enabled=true,zonal_shift.config.enabled=true'
      service.beta.kubernetes.io/aws-load-balancer-nlb-target-type: ip
      service.beta.kubernetes.io/aws-load-balancer-scheme: internet-facing
      service.beta.kubernetes.io/aws-load-balancer-target-group-attributes: 'deregistration_delay.timeout_seconds=165,preserve_client_ip.enabled=true'
      service.beta.kubernetes.io/aws-load-balancer-type: external
    parametersRef:
      group: ''
      kind: ConfigMap
      name: gateway.public
  listeners:
    - name: http
      port: 80
      protocol: HTTP
      allowedRoutes:
        namespaces:
          from: Same
    # One listener for all hosts of the certificate, because a browser reuses one connection for them (F-IS-10).
    - name: https
      port: 443
      protocol: HTTPS
      tls:
        mode: Terminate
        certificateRefs:
          - name: shop-tls
      allowedRoutes:
        namespaces:
          from: Same
---
# Redirect all HTTP requests to HTTPS.
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: redirect.https
  namespace: shop
  labels:
    hagen.dev/after-jobs: 'true'
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/part-of: shop
    hagen.dev/region: eu-central-1
  annotations:
    argocd.argoproj.io/sync-options: PruneLast=true
    argocd.argoproj.io/sync-wave: '2'
spec:
  parentRefs:
    - name: public
      sectionName: http
  rules:
    - filters:
        - type: RequestRedirect
          requestRedirect:
            scheme: https
            statusCode: 301
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: storefront
  namespace: shop
  labels:
    hagen.dev/after-jobs: 'true'
    app.kubernetes.io/component: service
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/name: storefront
    app.kubernetes.io/part-of: shop
    hagen.dev/region: eu-central-1
  annotations:
    argocd.argoproj.io/sync-options: PruneLast=true
    argocd.argoproj.io/sync-wave: '2'
spec:
  parentRefs:
    - name: public
      sectionName: https
  # Health checks use the regional name.
  hostnames:
    - shop.example.com
  rules:
    - matches:
        - path:
            type: PathPrefix
            value: /
      timeouts:
        request: '30s'
      backendRefs:
        - name: storefront
          port: 80
---
# Limits the requests of each client address, at each proxy. Requests above the limit get status 429. Needs Istio 1.26 or later.
apiVersion: networking.istio.io/v1alpha3
kind: EnvoyFilter
metadata:
  name: rate-limits
  namespace: shop
  labels:
    hagen.dev/after-jobs: 'true'
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/part-of: shop
    hagen.dev/region: eu-central-1
  annotations:
    argocd.argoproj.io/sync-options: PruneLast=true
    argocd.argoproj.io/sync-wave: '2'
spec:
  workloadSelector:
    labels:
      gateway.networking.k8s.io/gateway-name: public
  configPatches:
    - applyTo: HTTP_FILTER
      match:
        context: GATEWAY
        listener:
          filterChain:
            filter:
              name: envoy.filters.network.http_connection_manager
              subFilter:
                name: envoy.filters.http.router
      patch:
        operation: INSERT_BEFORE
        value:
          name: envoy.filters.http.local_ratelimit
          typed_config:
            '@type': type.googleapis.com/envoy.extensions.filters.http.local_ratelimit.v3.LocalRateLimit
            stat_prefix: rate_limit
    - applyTo: HTTP_ROUTE
      match:
        context: GATEWAY
        routeConfiguration:
          vhost:
            route:
              name: shop.storefront.0
      patch:
        operation: MERGE
        value:
          typed_per_filter_config:
            envoy.filters.http.local_ratelimit:
              '@type': type.googleapis.com/envoy.extensions.filters.http.local_ratelimit.v3.LocalRateLimit
              stat_prefix: rate_limit
              filter_enabled:
                default_value:
                  numerator: 100
                  denominator: HUNDRED
              filter_enforced:
                default_value:
                  numerator: 100
                  denominator: HUNDRED
              token_bucket:
                max_tokens: 50
                tokens_per_fill: 50
                fill_interval: '1s'
              always_consume_default_token_bucket: false
              max_dynamic_descriptors: 10000
              rate_limits:
                - actions:
                    - remote_address: {}
              descriptors:
                - entries:
                    - key: remote_address
                  token_bucket:
                    max_tokens: 50
                    tokens_per_fill: 50
                    fill_interval: '1s'
---
# Overrides for the proxy of the Gateway `public`. By default Istio creates one pod, which fails pod security `restricted` and
# drops requests 5 s after it is told to stop. With these settings it keeps serving for a while, then finishes open
# requests (R-K8-20, R-K8-21).
apiVersion: v1
kind: ConfigMap
metadata:
  name: gateway.public
  namespace: shop
  labels:
    hagen.dev/after-jobs: 'true'
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/part-of: shop
    hagen.dev/region: eu-central-1
  annotations:
    argocd.argoproj.io/sync-options: PruneLast=true
    argocd.argoproj.io/sync-wave: '2'
data:
  deployment: |
    spec:
      strategy:
        type: RollingUpdate
        rollingUpdate:
          maxUnavailable: 0
      template:
        metadata:
          annotations:
            proxy.istio.io/config: '{"terminationDrainDuration":"30s"}'
        spec:
          securityContext:
            seccompProfile:
              type: RuntimeDefault
          topologySpreadConstraints:
            - maxSkew: 1
              topologyKey: topology.kubernetes.io/zone
              whenUnsatisfiable: DoNotSchedule
              nodeTaintsPolicy: Honor
              labelSelector:
                matchLabels:
                  gateway.networking.k8s.io/gateway-name: public
              matchLabelKeys:
                - pod-template-hash
            - maxSkew: 1
              topologyKey: kubernetes.io/hostname
              whenUnsatisfiable: ScheduleAnyway
              nodeTaintsPolicy: Honor
              labelSelector:
                matchLabels:
                  gateway.networking.k8s.io/gateway-name: public
              matchLabelKeys:
                - pod-template-hash
          tolerations:
            - key: node.kubernetes.io/not-ready
              operator: Exists
              effect: NoExecute
              tolerationSeconds: 30
            - key: node.kubernetes.io/unreachable
              operator: Exists
              effect: NoExecute
              tolerationSeconds: 30
          terminationGracePeriodSeconds: 170
          containers:
            - name: istio-proxy
              lifecycle:
                preStop:
                  sleep:
                    seconds: 135
  horizontalPodAutoscaler: |
    spec:
      minReplicas: 3
      maxReplicas: 9
  podDisruptionBudget: |
    spec:
      maxUnavailable: 1
      unhealthyPodEvictionPolicy: AlwaysAllow
  # The load balancer's health check removes a failed target after 10 to 25 s (X-LB-1, R-LB-02).
  service: |
    metadata:
      annotations:
        service.beta.kubernetes.io/aws-load-balancer-healthcheck-healthy-threshold: '2'
        service.beta.kubernetes.io/aws-load-balancer-healthcheck-interval: '10'
        service.beta.kubernetes.io/aws-load-balancer-healthcheck-path: /healthz/ready
        service.beta.kubernetes.io/aws-load-balancer-healthcheck-port: '15021'
        service.beta.kubernetes.io/aws-load-balancer-healthcheck-protocol: http
        service.beta.kubernetes.io/aws-load-balancer-healthcheck-timeout: '5'
        service.beta.kubernetes.io/aws-load-balancer-healthcheck-unhealthy-threshold: '2'
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: gateway.public
  namespace: shop
  labels:
    hagen.dev/after-jobs: 'true'
    app.kubernetes.io/managed-by: hagen
    app.kubernetes.io/part-of: shop
    hagen.dev/region: eu-central-1
  annotations:
    argocd.argoproj.io/sync-options: PruneLast=true
    argocd.argoproj.io/sync-wave: '2'
spec:
  podSelector:
    matchLabels:
      gateway.networking.k8s.io/gateway-name: public
  policyTypes: [Ingress, Egress]
  ingress:
    # from everywhere: HTTP, HTTPS, and the health check of the load balancer
    - ports:
        - {protocol: TCP, port: 80}
        - {protocol: TCP, port: 443}
        - {protocol: TCP, port: 15021}
    # metrics
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
      ports:
        - {protocol: TCP, port: 15020}
        - {protocol: TCP, port: 15090}
  egress:
    # the public services
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: service
              app.kubernetes.io/name: storefront
              app.kubernetes.io/part-of: shop
      ports:
        - protocol: TCP
          port: 3000
    # istiod: configuration and certificates
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: istio-system
      ports:
        - {protocol: TCP, port: 15012}
