# The files of redis-2 (10.0.2.41, in home). `reload` and `restart` name the units that must read a change.
hagen_files:
  - src: home/redis/pages/redis-2/redis-pages-exporter.service
    dest: /etc/systemd/system/redis-pages-exporter.service
    owner: root
    group: root
    mode: '0644'
    restart: [redis-pages-exporter.service]
  - src: home/redis/pages/redis-2/redis-pages-sentinel.service
    dest: /etc/systemd/system/redis-pages-sentinel.service
    owner: root
    group: root
    mode: '0644'
    restart: [redis-pages-sentinel.service]
  - src: home/redis/pages/redis-2/redis-pages.service
    dest: /etc/systemd/system/redis-pages.service
    owner: root
    group: root
    mode: '0644'
    restart: [redis-pages.service]
  - src: home/redis/pages/redis-2/redis.conf
    dest: /etc/redis/redis.conf
    owner: root
    group: root
    mode: '0644'
    restart: [redis-pages.service]
  - src: home/redis/pages/redis-2/sentinel-start.sh
    dest: /etc/redis/sentinel-start.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/redis/pages/redis-2/sentinel.conf
    dest: /etc/redis/sentinel.conf
    owner: root
    group: root
    mode: '0644'
    restart: [redis-pages-sentinel.service]
  - src: home/redis/pages/redis-2/start.sh
    dest: /etc/redis/start.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/redis/pages/backup.sh
    dest: /etc/redis/backup.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/redis/pages/bootstrap.sh
    dest: /etc/redis/bootstrap.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/redis/pages/certificates.sh
    dest: /etc/redis/certificates.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/redis/pages/failback.sh
    dest: /etc/redis/failback.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/redis/pages/reshard.sh
    dest: /etc/redis/reshard.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/redis/pages/restart.sh
    dest: /etc/redis/restart.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/redis/pages/restore.sh
    dest: /etc/redis/restore.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/redis/pages/sysctl.conf
    dest: /etc/sysctl.d/60-hagen-redis.conf
    owner: root
    group: root
    mode: '0644'

# Their content is in the vault. Whatever matches `keeps` on the machine must also be in the new file, unless you allow otherwise.
hagen_vault_files:
  - keeps: '.+'
    dest: /etc/redis/operator-password
    owner: redis
    group: root
    mode: '0600'
  - keeps: '#[0-9a-f]{64}|>[!-~]+'
    dest: /etc/redis/users.acl
    owner: redis
    group: root
    mode: '0600'
    restart: [redis-pages.service]
  - keeps: '.+'
    dest: /etc/redis/secrets.conf
    owner: redis
    group: root
    mode: '0600'
    restart: [redis-pages.service]
  - keeps: '.+'
    dest: /etc/redis/replica-password
    owner: redis
    group: root
    mode: '0600'
  - keeps: '.+'
    dest: /etc/redis/exporter.env
    owner: root
    group: root
    mode: '0600'
    restart: [redis-pages-exporter.service]
  - keeps: '#[0-9a-f]{64}|>[!-~]+'
    dest: /etc/redis/sentinel.acl
    owner: redis
    group: root
    mode: '0600'
    restart: [redis-pages-sentinel.service]
  - keeps: '.+'
    dest: /etc/redis/sentinel-secrets.conf
    owner: redis
    group: root
    mode: '0600'
    restart: [redis-pages-sentinel.service]
  - keeps: '.+'
    dest: /etc/redis/sentinel-password
    owner: redis
    group: root
    mode: '0600'
  - keeps: '.+'
    dest: /etc/redis/tls/ca.crt
    owner: root
    group: root
    mode: '0644'
    restart: [redis-pages-exporter.service]
  - keeps: null
    dest: /etc/redis/tls/tls.crt
    owner: root
    group: root
    mode: '0644'
    restart: [redis-pages-exporter.service]
  - keeps: null
    dest: /etc/redis/tls/tls.key
    owner: redis
    group: root
    mode: '0600'
    restart: [redis-pages-exporter.service]
