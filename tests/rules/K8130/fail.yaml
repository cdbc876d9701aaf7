apiVersion: hagen.dev/v1
kind: Overlay
services:
  api:
    image: registry.example.com/base/api:1.0.0  # expect: K8130
    kubernetes:
      pod: {containers: [{name: proxy, image: "nginx:1.28"}]}
