# The files of pg-2 (10.0.2.11, in home). `reload` and `restart` name the units that must read a change.
hagen_files:
  - src: home/patroni/main/pg-2/backup-server.sh
    dest: /etc/patroni/backup-server.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/patroni/main/pg-2/backup.sh
    dest: /etc/patroni/backup.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/patroni/main/pg-2/etcd.yml
    dest: /etc/patroni/etcd.yml
    owner: root
    group: root
    mode: '0644'
    restart: [hagen-main-etcd.service]
  - src: home/patroni/main/pg-2/fetch-wal.sh
    dest: /etc/patroni/fetch-wal.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/patroni/main/pg-2/first-boot.sh
    dest: /etc/patroni/first-boot.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/patroni/main/pg-2/hagen-main-backup-full.service
    dest: /etc/systemd/system/hagen-main-backup-full.service
    owner: root
    group: root
    mode: '0644'
  - src: home/patroni/main/pg-2/hagen-main-backup-full.timer
    dest: /etc/systemd/system/hagen-main-backup-full.timer
    owner: root
    group: root
    mode: '0644'
    restart: [hagen-main-backup-full.timer]
  - src: home/patroni/main/pg-2/hagen-main-backup-incr.service
    dest: /etc/systemd/system/hagen-main-backup-incr.service
    owner: root
    group: root
    mode: '0644'
  - src: home/patroni/main/pg-2/hagen-main-backup-incr.timer
    dest: /etc/systemd/system/hagen-main-backup-incr.timer
    owner: root
    group: root
    mode: '0644'
    restart: [hagen-main-backup-incr.timer]
  - src: home/patroni/main/pg-2/hagen-main-backup-server.service
    dest: /etc/systemd/system/hagen-main-backup-server.service
    owner: root
    group: root
    mode: '0644'
    restart: [hagen-main-backup-server.service]
  - src: home/patroni/main/pg-2/hagen-main-etcd.service
    dest: /etc/systemd/system/hagen-main-etcd.service
    owner: root
    group: root
    mode: '0644'
    restart: [hagen-main-etcd.service]
  - src: home/patroni/main/pg-2/hagen-main-exporter.service
    dest: /etc/systemd/system/hagen-main-exporter.service
    owner: root
    group: root
    mode: '0644'
    restart: [hagen-main-exporter.service]
  - src: home/patroni/main/pg-2/hagen-main-haproxy.service
    dest: /etc/systemd/system/hagen-main-haproxy.service
    owner: root
    group: root
    mode: '0644'
    restart: [hagen-main-haproxy.service]
  - src: home/patroni/main/pg-2/hagen-main-patroni.service
    dest: /etc/systemd/system/hagen-main-patroni.service
    owner: root
    group: root
    mode: '0644'
    restart: [hagen-main-patroni.service]
  - src: home/patroni/main/pg-2/hagen-main-pgbackrest-exporter.service
    dest: /etc/systemd/system/hagen-main-pgbackrest-exporter.service
    owner: root
    group: root
    mode: '0644'
    restart: [hagen-main-pgbackrest-exporter.service]
  - src: home/patroni/main/pg-2/hagen-main-pgbouncer-exporter.service
    dest: /etc/systemd/system/hagen-main-pgbouncer-exporter.service
    owner: root
    group: root
    mode: '0644'
    restart: [hagen-main-pgbouncer-exporter.service]
  - src: home/patroni/main/pg-2/hagen-main-pgbouncer.service
    dest: /etc/systemd/system/hagen-main-pgbouncer.service
    owner: root
    group: root
    mode: '0644'
    restart: [hagen-main-pgbouncer.service]
  - src: home/patroni/main/pg-2/haproxy.cfg
    dest: /etc/patroni/haproxy.cfg
    owner: root
    group: root
    mode: '0644'
    reload: [hagen-main-haproxy.service]
  - src: home/patroni/main/pg-2/hold-clients.sh
    dest: /etc/patroni/hold-clients.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/patroni/main/pg-2/hold.sh
    dest: /etc/patroni/hold.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/patroni/main/pg-2/login.sh
    dest: /etc/patroni/login.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/patroni/main/pg-2/patroni.yml
    dest: /etc/patroni/patroni.yml
    owner: root
    group: root
    mode: '0644'
    reload: [hagen-main-patroni.service]
  - src: home/patroni/main/pg-2/pgbackrest.conf
    dest: /etc/patroni/pgbackrest.conf
    owner: root
    group: root
    mode: '0644'
    reload: [hagen-main-backup-server.service]
  - src: home/patroni/main/pg-2/pgbouncer.ini
    dest: /etc/patroni/pgbouncer.ini
    owner: root
    group: root
    mode: '0644'
    reload: [hagen-main-pgbouncer.service]
  - src: home/patroni/main/pg-2/post-init.sh
    dest: /etc/patroni/post-init.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/patroni/main/pg-2/recover.sh
    dest: /etc/patroni/recover.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/patroni/main/pg-2/rejoin-etcd.sh
    dest: /etc/patroni/rejoin-etcd.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/patroni/main/pg-2/restart.sh
    dest: /etc/patroni/restart.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/patroni/main/pg-2/settings.sh
    dest: /etc/patroni/settings.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/patroni/main/pg-2/start-over.sh
    dest: /etc/patroni/start-over.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/patroni/main/pg-2/upgrade-major.sh
    dest: /etc/patroni/upgrade-major.sh
    owner: root
    group: root
    mode: '0755'

# Their content is in the vault. Whatever matches `keeps` on the machine must also be in the new file, unless you allow otherwise.
hagen_vault_files:
  - keeps: '.+'
    dest: /etc/patroni/main.env
    owner: root
    group: root
    mode: '0600'
    restart: [hagen-main-backup-server.service, hagen-main-exporter.service, hagen-main-patroni.service, hagen-main-pgbackrest-exporter.service]
  - keeps: '.+'
    dest: /etc/patroni/userlist.txt
    owner: postgres
    group: root
    mode: '0600'
    reload: [hagen-main-pgbouncer.service]
  - keeps: '.+'
    dest: /etc/patroni/main-pool.env
    owner: root
    group: root
    mode: '0600'
    restart: [hagen-main-pgbouncer-exporter.service]
  - keeps: '.+'
    dest: /etc/hagen/tls/ca.crt
    owner: root
    group: root
    mode: '0644'
    reload: [hagen-main-backup-server.service, hagen-main-haproxy.service, hagen-main-patroni.service, hagen-main-pgbouncer.service]
    restart: [hagen-main-etcd.service]
  - keeps: null
    dest: /etc/hagen/tls/tls.crt
    owner: root
    group: root
    mode: '0644'
    reload: [hagen-main-backup-server.service, hagen-main-patroni.service, hagen-main-pgbouncer.service]
  - keeps: null
    dest: /etc/hagen/tls/tls.key
    owner: root
    group: hagen-tls
    mode: '0640'
    reload: [hagen-main-backup-server.service, hagen-main-patroni.service, hagen-main-pgbouncer.service]
