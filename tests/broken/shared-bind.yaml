apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: broken}
objectives: {rto: 30m, rpo: 5m}
regions:
  home: {role: primary, zones: [za, zb]}
  away: {role: secondary, zones: [zc, zd]}
postgres:
  sites:
    platform: hosts
    pool: {kind: none}
    tls: {certificates: /etc/hagen/tls}
    crossRegion: {to: [away], endpoints: {home: a.example.com, away: b.example.com}}
    hosts:
      sites-1: {address: "10.1.0.1", zone: za}
      sites-2: {address: "10.1.0.2", zone: zb}
      sites-3: {address: "10.1.0.3", zone: zc}
      sites-4: {address: "10.1.0.4", zone: zd}
    router:
      bind: 10.1.0.100  # expect: BP535
  owned:
    platform: hosts
    pool: {kind: none}
    hosts:
      owned-1: {address: "10.2.0.1", zone: za}
      owned-2: {address: "10.2.0.2", zone: zb}
    router:
      bind: 10.2.0.1  # expect: BP535
  # These work: every host has the first, and the team may move the second itself.
  any:
    platform: hosts
    pool: {kind: none}
    tls: {certificates: /etc/hagen/tls}
    crossRegion: {to: [away], endpoints: {home: a.example.com, away: b.example.com}}
    hosts:
      any-1: {address: "10.3.0.1", zone: za}
      any-2: {address: "10.3.0.2", zone: zb}
      any-3: {address: "10.3.0.3", zone: zc}
      any-4: {address: "10.3.0.4", zone: zd}
    router:
      bind: 0.0.0.0
  moved:
    platform: hosts
    pool: {kind: none}
    hosts:
      moved-1: {address: "10.4.0.1", zone: za}
      moved-2: {address: "10.4.0.2", zone: zb}
    router:
      bind: 10.4.0.100
