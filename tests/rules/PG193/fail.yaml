scope: orders
name: orders-1
etcd3: {hosts: [10.0.1.21:2379]}
postgresql: {data_dir: /srv/pg/data}
bootstrap:
  dcs:
    synchronus_mode: true  # expect: PG193
    failsafe-mode: true  # expect: PG193
---
name: etcd-1
data-dir: /var/lib/etcd
initial-cluster: etcd-1=https://10.0.1.21:2380
election_timeout: 5000  # expect: PG193
