apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: orders, namespace: shop}
spec:
  host: orders
  trafficPolicy:
    circuitBreaker:  # expect: RT001
      consecutiveErrors: 5
  subsets:
    - {name: guarded, labels: {circuitBreaker: "on"}}
