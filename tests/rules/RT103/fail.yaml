apiVersion: hagen.dev/v1
kind: Overlay
services:
  search:
    image: registry.example.com/base/search:1.0.0@sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb7
    port: 8080
    env: {DB_HOST: orders.db.example.com}
    needs:
      postgres.main: {timeout: 5s}  # expect: RT103
