apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: broken}
regions:
  home: {role: primary, zones: [a, b, c]}
services:
  migrate:
    image: example.com/web:latest  # expect: BP646
    job: {deadline: 5m}
