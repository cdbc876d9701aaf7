apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
regions:
  north: {role: primary, zones: [a, b, c]}
redis:
  page-cache: {memory: 256Mi, topology: standalone}
  pages: {memory: 256Mi, topology: standalone, use: cache}
  limits: {memory: 256Mi, topology: standalone, eviction: volatile-ttl}
  jobs: {memory: 256Mi, topology: sentinel, use: queue}
  scores: {memory: 256Mi, topology: cluster}
services:
  web:
    image: registry.example.com/web:1.0.0
    port: 8080
    needs: {redis.jobs: {env: BROKER_URL}}
