apiVersion: hagen.dev/v1
kind: Overlay
services:
  beat:
    image: registry.example.com/shop:1.0
    replicas: {min: 1}  # expect: RT106
    needs: {postgres.main: {}}
  editor:
    image: registry.example.com/shop:1.0
    port: 8080
    replicas: {min: 1}  # expect: RT106
    rollout: {maxSurge: 0}
    needs: {postgres.main: {}}
