apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
regions:
  north: {role: primary, zones: [a, b, c]}
redis:
  main: {memory: 256Mi, topology: standalone}  # expect: RD152
  jobs: {memory: 256Mi, topology: sentinel}  # expect: RD152
services:
  web:
    image: registry.example.com/web:1.0.0
    port: 8080
    needs: {redis.main: {}, redis.jobs: {env: BROKER_URL}}
