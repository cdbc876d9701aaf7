scope: orders
name: orders-1
etcd3: {hosts: [10.0.1.21:2379]}
postgresql: {data_dir: /srv/pg/data}
bootstrap:
  dcs: {synchronous_mode: true, a_later_setting: 1}
  users: {replicaton: {}}
