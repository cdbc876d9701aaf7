apiVersion: hagen.dev/v1
kind: Overlay
services:
  api: {image: registry.example.com/base/api@sha256:4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f}
