apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: broken}
regions:
  home: {role: primary, zones: [za, zb, zc]}
services:
  api: {image: "example.com/api:1", port: 8080, exposure: public, route: {host: api.example.com, path: /}}
dns:  # expect: BP137
  zone: example.com
  hostedZoneId: Z0931127EXAMPLE
