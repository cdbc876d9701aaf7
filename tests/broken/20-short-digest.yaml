apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: broken}
regions: {home: {role: primary, zones: [za, zb, zc]}}
services:
  api:
    image: app:1.0@sha256:4f4f  # expect: BP019
    port: 8080
