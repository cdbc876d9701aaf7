apiVersion: hagen.dev/v1
kind: Overlay
services:
  beat:
    image: registry.example.com/shop:1.0
    replicas: {min: 1}
    objectives: {strategy: pilot-light}
    needs: {postgres.main: {}}
  cleaner:
    image: registry.example.com/shop:1.0
    replicas: {min: 1}
    objectives: {strategy: active-active}
    needs: {postgres.main: {}}
  admin:
    image: registry.example.com/shop:1.0
    port: 8080
    replicas: {min: 1}
    needs: {postgres.main: {}}
