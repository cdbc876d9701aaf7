apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: orders, namespace: shop}
spec:
  host: orders
  trafficPolicy:
    outlierDetection: {consecutive5xxErrors: 7}
---
# Outside of `outlierDetection` the field was never valid, and its new name would not help.
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: stock, namespace: shop}
spec:
  host: stock
  subsets:
    - {name: tolerant, labels: {consecutiveErrors: "9"}}
