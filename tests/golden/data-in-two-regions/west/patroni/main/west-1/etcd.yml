# One etcd member. etcd holds Patroni's leader key: without a majority of etcd members, no leader can be elected.
name: west-1
data-dir: /var/lib/etcd/hagen

listen-peer-urls: https://10.2.1.11:2380
listen-client-urls: https://10.2.1.11:2379
initial-advertise-peer-urls: https://10.2.1.11:2380
advertise-client-urls: https://10.2.1.11:2379

# Read only at the first start. The token separates clusters that reach each other by mistake. It is not a secret.
initial-cluster: 'west-1=https://10.2.1.11:2380,west-2=https://10.2.2.11:2380,west-3=https://10.2.3.11:2380'
initial-cluster-token: hagen-orders-main-west
initial-cluster-state: new
# Patroni uses the JSON gateway of the v3 API. With a configuration file, etcd 3.4 and 3.5 disable it by default.
enable-grpc-gateway: true
# Refuse membership changes that would lose the quorum.
strict-reconfig-check: true

# Tuned for zones of one region. etcd detects a lost leader after the election timeout, far below Patroni's ttl.
heartbeat-interval: 100
election-timeout: 1000

# Patroni writes every few seconds: without compaction the store grows until it is full, and then refuses writes.
auto-compaction-mode: periodic
auto-compaction-retention: '1h'
quota-backend-bytes: 2147483648
snapshot-count: 10000

client-transport-security:
  cert-file: /etc/hagen/tls/tls.crt
  key-file: /etc/hagen/tls/tls.key
  trusted-ca-file: /etc/hagen/tls/ca.crt
  client-cert-auth: true

peer-transport-security:
  cert-file: /etc/hagen/tls/tls.crt
  key-file: /etc/hagen/tls/tls.key
  trusted-ca-file: /etc/hagen/tls/ca.crt
  client-cert-auth: true

# Whoever reaches the client port can reconfigure PostgreSQL, so Prometheus has a port that serves only metrics and health.
listen-metrics-urls: http://10.2.1.11:9379
metrics: basic
logger: zap
log-level: info
log-outputs: [stderr]
