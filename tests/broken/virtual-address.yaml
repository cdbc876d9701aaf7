apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: broken}
objectives: {rto: 30m, rpo: 5m}
regions:
  home: {role: primary, zones: [za, zb]}
  away: {role: secondary, zones: [zc, zd]}
postgres:
  name:
    platform: hosts
    pool: {kind: none}
    hosts:
      name-1: {address: "10.1.0.1", zone: za}
      name-2: {address: "10.1.0.2", zone: zb}
    router:
      virtualAddress: db.example.com  # expect: BP530
  prefix:
    platform: hosts
    pool: {kind: none}
    hosts:
      prefix-1: {address: "10.2.0.1", zone: za}
      prefix-2: {address: "10.2.0.2", zone: zb}
    router:
      virtualAddress: 10.2.0.100/24  # expect: BP530
  multicast:
    platform: hosts
    pool: {kind: none}
    hosts:
      multicast-1: {address: "10.3.0.1", zone: za}
      multicast-2: {address: "10.3.0.2", zone: zb}
    router:
      virtualAddress: 224.0.0.18  # expect: BP530
  one:
    platform: hosts
    pool: {kind: none}
    tls: {certificates: /etc/hagen/tls}
    crossRegion: {to: [away], endpoints: {home: a.example.com, away: b.example.com}}
    hosts:
      one-1: {address: "10.4.0.1", zone: za}
      one-2: {address: "10.4.0.2", zone: zb}
      one-3: {address: "10.4.0.3", zone: zc}
      one-4: {address: "10.4.0.4", zone: zd}
    router:
      virtualAddress: 10.4.0.100  # expect: BP531
  regions:
    platform: hosts
    pool: {kind: none}
    hosts:
      regions-1: {address: "10.5.0.1", zone: za}
      regions-2: {address: "10.5.0.2", zone: zb}
    router:
      virtualAddress:
        home: 10.5.0.100
        away: 10.5.0.101  # expect: BP531
        mars: 10.5.0.102  # expect: BP531
  bound:
    platform: hosts
    pool: {kind: none}
    hosts:
      bound-1: {address: "10.6.0.1", zone: za}
      bound-2: {address: "10.6.0.2", zone: zb}
    router:
      virtualAddress: 10.6.0.100
      bind: 0.0.0.0  # expect: BP532
  taken:
    platform: hosts
    pool: {kind: none}
    hosts:
      taken-1: {address: "10.7.0.1", zone: za}
      taken-2: {address: "10.7.0.2", zone: zb}
    router:
      virtualAddress: 10.7.0.2  # expect: BP533
  twice:
    platform: hosts
    pool: {kind: none}
    tls: {certificates: /etc/hagen/tls}
    crossRegion: {to: [away], endpoints: {home: a.example.com, away: b.example.com}}
    hosts:
      twice-1: {address: "10.8.0.1", zone: za}
      twice-2: {address: "10.8.0.2", zone: zb}
      twice-3: {address: "10.8.0.3", zone: zc}
      twice-4: {address: "10.8.0.4", zone: zd}
    router:
      virtualAddress:
        away: 10.8.0.100
        home: 10.8.0.100  # expect: BP533
  family:
    platform: hosts
    pool: {kind: none}
    hosts:
      family-1: {address: "10.9.0.1", zone: za}
      family-2: {address: "10.9.0.2", zone: zb}
    router:
      virtualAddress: "fd00::100"  # expect: BP534
  named:
    platform: hosts
    pool: {kind: none}
    hosts:
      named-1: {address: "a.example.com", zone: za}
      named-2: {address: "b.example.com", zone: zb}
    router:
      virtualAddress: 10.10.0.100  # expect: BP534
  single:
    platform: hosts
    pool: {kind: none}
    hosts:
      single-1: {address: "10.11.0.1", zone: za}
      single-2: {address: "10.11.0.2", zone: zb}
    router:
      virtualAddress: 10.11.0.100  # expect: BP534
      hosts: {router-1: {address: 10.11.0.9, zone: za}}
  pods:
    image: registry.example.com/a/b:1.0@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
    consensus: {kind: kubernetes}
    pool: {kind: none}
    storage: {size: 1Gi}
    router:
      virtualAddress: 10.12.0.100  # expect: BP532
