# A small system with two regions, DNS records and alerts.
apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
objectives: {availability: 99.9%, rto: 30m, rpo: 5m}
strategy: active-active
regions:
  us-east-1:
    role: primary
    provider: aws
    zones: [us-east-1a, us-east-1b, us-east-1c]
    geo: {continents: [NA, SA], default: true}
    loadBalancer: {dnsName: shop-1.us-east-1.elb.amazonaws.com}
  eu-west-1:
    role: secondary
    provider: aws
    zones: [eu-west-1a, eu-west-1b, eu-west-1c]
    geo: {continents: [EU, AF, AS, OC, AN]}
    loadBalancer: {dnsName: shop-1.eu-west-1.elb.amazonaws.com}
services:
  api: {image: "example.com/api:1.0", port: 8080}
dns:
  zone: example.com
  hostedZoneId: ZEXAMPLE
  records:
    www: {routing: geolocation, health: {path: /up}}
monitoring: {runbooks: "https://runbooks.example.com"}
