# The files of rep-2 (10.2.2.21, in west). `reload` and `restart` name the units that must read a change.
hagen_files:
  - src: west/patroni/catalog/rep-2/backup-server.sh
    dest: /etc/patroni/backup-server.sh
    owner: root
    group: root
    mode: '0755'
  - src: west/patroni/catalog/rep-2/backup.sh
    dest: /etc/patroni/backup.sh
    owner: root
    group: root
    mode: '0755'
  - src: west/patroni/catalog/rep-2/etcd.yml
    dest: /etc/patroni/etcd.yml
    owner: root
    group: root
    mode: '0644'
    restart: [hagen-catalog-etcd.service]
  - src: west/patroni/catalog/rep-2/first-boot.sh
    dest: /etc/patroni/first-boot.sh
    owner: root
    group: root
    mode: '0755'
  - src: west/patroni/catalog/rep-2/hagen-catalog-backup-full.service
    dest: /etc/systemd/system/hagen-catalog-backup-full.service
    owner: root
    group: root
    mode: '0644'
  - src: west/patroni/catalog/rep-2/hagen-catalog-backup-full.timer
    dest: /etc/systemd/system/hagen-catalog-backup-full.timer
    owner: root
    group: root
    mode: '0644'
    restart: [hagen-catalog-backup-full.timer]
  - src: west/patroni/catalog/rep-2/hagen-catalog-backup-server.service
    dest: /etc/systemd/system/hagen-catalog-backup-server.service
    owner: root
    group: root
    mode: '0644'
    restart: [hagen-catalog-backup-server.service]
  - src: west/patroni/catalog/rep-2/hagen-catalog-etcd.service
    dest: /etc/systemd/system/hagen-catalog-etcd.service
    owner: root
    group: root
    mode: '0644'
    restart: [hagen-catalog-etcd.service]
  - src: west/patroni/catalog/rep-2/hagen-catalog-exporter.service
    dest: /etc/systemd/system/hagen-catalog-exporter.service
    owner: root
    group: root
    mode: '0644'
    restart: [hagen-catalog-exporter.service]
  - src: west/patroni/catalog/rep-2/hagen-catalog-haproxy.service
    dest: /etc/systemd/system/hagen-catalog-haproxy.service
    owner: root
    group: root
    mode: '0644'
    restart: [hagen-catalog-haproxy.service]
  - src: west/patroni/catalog/rep-2/hagen-catalog-patroni.service
    dest: /etc/systemd/system/hagen-catalog-patroni.service
    owner: root
    group: root
    mode: '0644'
    restart: [hagen-catalog-patroni.service]
  - src: west/patroni/catalog/rep-2/hagen-catalog-pgbackrest-exporter.service
    dest: /etc/systemd/system/hagen-catalog-pgbackrest-exporter.service
    owner: root
    group: root
    mode: '0644'
    restart: [hagen-catalog-pgbackrest-exporter.service]
  - src: west/patroni/catalog/rep-2/hagen-catalog-pgbouncer-exporter.service
    dest: /etc/systemd/system/hagen-catalog-pgbouncer-exporter.service
    owner: root
    group: root
    mode: '0644'
    restart: [hagen-catalog-pgbouncer-exporter.service]
  - src: west/patroni/catalog/rep-2/hagen-catalog-pgbouncer.service
    dest: /etc/systemd/system/hagen-catalog-pgbouncer.service
    owner: root
    group: root
    mode: '0644'
    restart: [hagen-catalog-pgbouncer.service]
  - src: west/patroni/catalog/rep-2/haproxy.cfg
    dest: /etc/patroni/haproxy.cfg
    owner: root
    group: root
    mode: '0644'
    reload: [hagen-catalog-haproxy.service]
  - src: west/patroni/catalog/rep-2/hold-clients.sh
    dest: /etc/patroni/hold-clients.sh
    owner: root
    group: root
    mode: '0755'
  - src: west/patroni/catalog/rep-2/hold.sh
    dest: /etc/patroni/hold.sh
    owner: root
    group: root
    mode: '0755'
  - src: west/patroni/catalog/rep-2/login.sh
    dest: /etc/patroni/login.sh
    owner: root
    group: root
    mode: '0755'
  - src: west/patroni/catalog/rep-2/patroni.yml
    dest: /etc/patroni/patroni.yml
    owner: root
    group: root
    mode: '0644'
    reload: [hagen-catalog-patroni.service]
  - src: west/patroni/catalog/rep-2/pgbackrest.conf
    dest: /etc/patroni/pgbackrest.conf
    owner: root
    group: root
    mode: '0644'
    reload: [hagen-catalog-backup-server.service]
  - src: west/patroni/catalog/rep-2/pgbouncer.ini
    dest: /etc/patroni/pgbouncer.ini
    owner: root
    group: root
    mode: '0644'
    reload: [hagen-catalog-pgbouncer.service]
  - src: west/patroni/catalog/rep-2/post-init.sh
    dest: /etc/patroni/post-init.sh
    owner: root
    group: root
    mode: '0755'
  - src: west/patroni/catalog/rep-2/recover.sh
    dest: /etc/patroni/recover.sh
    owner: root
    group: root
    mode: '0755'
  - src: west/patroni/catalog/rep-2/start-over.sh
    dest: /etc/patroni/start-over.sh
    owner: root
    group: root
    mode: '0755'
  - src: west/patroni/catalog/rep-2/subscribe.sh
    dest: /etc/patroni/subscribe.sh
    owner: root
    group: root
    mode: '0755'
  - src: west/patroni/catalog/rep-2/subscriber.sh
    dest: /etc/patroni/subscriber.sh
    owner: root
    group: root
    mode: '0755'

# Their content is in the vault. Whatever matches `keeps` on the machine must also be in the new file, unless you allow otherwise.
hagen_vault_files:
  - keeps: '.+'
    dest: /etc/patroni/catalog.env
    owner: root
    group: root
    mode: '0600'
    restart: [hagen-catalog-backup-server.service, hagen-catalog-exporter.service, hagen-catalog-patroni.service, hagen-catalog-pgbackrest-exporter.service]
  - keeps: '.+'
    dest: /etc/patroni/subscription.pgpass
    owner: postgres
    group: root
    mode: '0600'
  - keeps: '.+'
    dest: /etc/patroni/userlist.txt
    owner: postgres
    group: root
    mode: '0600'
    reload: [hagen-catalog-pgbouncer.service]
  - keeps: '.+'
    dest: /etc/patroni/catalog-pool.env
    owner: root
    group: root
    mode: '0600'
    restart: [hagen-catalog-pgbouncer-exporter.service]
  - keeps: '.+'
    dest: /etc/hagen/tls/ca.crt
    owner: root
    group: root
    mode: '0644'
    reload: [hagen-catalog-backup-server.service, hagen-catalog-haproxy.service, hagen-catalog-patroni.service, hagen-catalog-pgbouncer.service]
    restart: [hagen-catalog-etcd.service]
  - keeps: null
    dest: /etc/hagen/tls/tls.crt
    owner: root
    group: root
    mode: '0644'
    reload: [hagen-catalog-backup-server.service, hagen-catalog-patroni.service, hagen-catalog-pgbouncer.service]
  - keeps: null
    dest: /etc/hagen/tls/tls.key
    owner: root
    group: hagen-tls
    mode: '0640'
    reload: [hagen-catalog-backup-server.service, hagen-catalog-patroni.service, hagen-catalog-pgbouncer.service]
