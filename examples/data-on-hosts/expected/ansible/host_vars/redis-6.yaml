# The files of redis-6 (10.0.3.22, in home). `reload` and `restart` name the units that must read a change.
hagen_files:
  - src: home/redis/sessions/redis-6/redis-sessions-exporter.service
    dest: /etc/systemd/system/redis-sessions-exporter.service
    owner: root
    group: root
    mode: '0644'
    restart: [redis-sessions-exporter.service]
  - src: home/redis/sessions/redis-6/redis-sessions.service
    dest: /etc/systemd/system/redis-sessions.service
    owner: root
    group: root
    mode: '0644'
    restart: [redis-sessions.service]
  - src: home/redis/sessions/redis-6/redis.conf
    dest: /etc/redis/redis.conf
    owner: root
    group: root
    mode: '0644'
    restart: [redis-sessions.service]
  - src: home/redis/sessions/bootstrap.sh
    dest: /etc/redis/bootstrap.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/redis/sessions/certificates.sh
    dest: /etc/redis/certificates.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/redis/sessions/failback.sh
    dest: /etc/redis/failback.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/redis/sessions/prepare.sh
    dest: /etc/redis/prepare.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/redis/sessions/reshard.sh
    dest: /etc/redis/reshard.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/redis/sessions/restart.sh
    dest: /etc/redis/restart.sh
    owner: root
    group: root
    mode: '0755'
  - src: home/redis/sessions/sysctl.conf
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
    restart: [redis-sessions.service]
  - keeps: '.+'
    dest: /etc/redis/secrets.conf
    owner: redis
    group: root
    mode: '0600'
    restart: [redis-sessions.service]
  - keeps: '.+'
    dest: /etc/redis/exporter.env
    owner: root
    group: root
    mode: '0600'
    restart: [redis-sessions-exporter.service]
  - keeps: '.+'
    dest: /etc/hagen/redis-tls/ca.crt
    owner: root
    group: root
    mode: '0644'
    restart: [redis-sessions-exporter.service]
  - keeps: null
    dest: /etc/hagen/redis-tls/tls.crt
    owner: root
    group: root
    mode: '0644'
    restart: [redis-sessions-exporter.service]
  - keeps: null
    dest: /etc/hagen/redis-tls/tls.key
    owner: redis
    group: root
    mode: '0600'
    restart: [redis-sessions-exporter.service]
