name: etcd-1
data-dir: /var/lib/etcd
listen-client-urls: https://10.20.1.21:2379
advertise-client-urls: https://10.20.1.21:2379
listen-peer-urls: https://10.20.1.21:2380
initial-advertise-peer-urls: https://10.20.1.21:2380
initial-cluster: etcd-1=https://10.20.1.21:2380,etcd-2=https://10.20.2.21:2380,etcd-3=https://10.20.3.21:2380
initial-cluster-token: parcel
client-transport-security: {cert-file: /etc/etcd/tls.crt, key-file: /etc/etcd/tls.key}
peer-transport-security: {cert-file: /etc/etcd/tls.crt, key-file: /etc/etcd/tls.key}
auto-compaction-retention: 1h
