scope: orders
name: orders-1
etcd3: {hosts: [10.0.1.21:2379]}
postgresql: {data_dir: /srv/pg/data}
---
name: etcd-1
data-dir: /var/lib/etcd
initial-cluster: etcd-1=https://10.0.1.21:2380
auto-compaction-retention: "0"  # expect: PG192
