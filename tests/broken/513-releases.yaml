apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
regions:
  home: {role: primary, zones: [a, b, c]}
platform:
  sharedNamespace: true
  secrets: {backend: external-secrets, store: vault}
services:
  api:
    image: &image registry.example.com/shop/api:1.0.0@sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb6
    port: 8080
    secrets:
      PASSWORD: {secret: postgres-main-app, key: password}
      MAIL_KEY: {secret: postgres-main-app, key: mail}  # expect: BP515
  auth:
    image: *image
    port: 8080
    needs: {services.api: {timeout: 5s}}  # expect: BP513
  early:
    selector: {app: early}
    image: *image
    adopted: {metadata: {annotations: {argocd.argoproj.io/sync-wave: "1"}}}  # expect: BP514
  late:
    selector: {app: late}
    image: *image
    adopted: {metadata: {annotations: {argocd.argoproj.io/sync-wave: "5"}}}
  migrate:
    image: *image
    job: {before: [services.api, services.early, services.late]}
    needs: {services.auth: {timeout: 9s}}
postgres:
  main: {manager: cloudnative-pg, storage: {size: 10Gi}}
