# Installs and starts the data stores of orders. README.md explains it.
#
#   ansible-playbook -i inventory.yaml -e @VAULT --ask-vault-pass site.yaml [--check --diff]

# Nothing starts unless every machine passes this play.
- name: Install packages and files
  hosts: all
  become: true
  gather_facts: false
  any_errors_fatal: true
  tags: [install]
  tasks:
    - name: Check that the vault has every file
      ansible.builtin.fail:
        msg: "The vault lacks {{ lacking | join(', ') }}. Run global/machines/secrets.sh, and pass its vault with -e @FILE."
      vars:
        lacking: "{{ hagen_vault_files | map(attribute='dest') | reject('in', (hagen_vault | default({})).get(inventory_hostname, {})) | list }}"
      when: lacking | length > 0

    - name: Install packages, accounts and directories
      ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: prepare

    - name: Install files
      ansible.builtin.import_tasks: tasks/files.yaml

    - name: Check the machine
      ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: check

# The plays below take one machine at a time. The first failure ends the run.

- name: 'postgres.catalog in east: start etcd'
  hosts: [cat-1, cat-2, cat-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: east/postgres/catalog/etcd

- name: 'postgres.catalog in east: wait for a majority of etcd, and restart it where needed'
  hosts: [cat-1, cat-2, cat-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: east/postgres/catalog/quorum

- name: 'postgres.catalog in east: start Patroni'
  hosts: [cat-1, cat-2, cat-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: east/postgres/catalog/patroni

- name: 'postgres.catalog in east: start the routers'
  hosts: [cat-1, cat-2, cat-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: east/postgres/catalog/routers

- name: 'postgres.catalog in east: start exporters and backups'
  hosts: [cat-1, cat-2, cat-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: east/postgres/catalog/upkeep

- name: 'postgres.main in east: start etcd'
  hosts: [east-1, east-2, east-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: east/postgres/main/etcd

- name: 'postgres.main in east: wait for a majority of etcd, and restart it where needed'
  hosts: [east-1, east-2, east-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: east/postgres/main/quorum

- name: 'postgres.main in east: start Patroni'
  hosts: [east-1, east-2, east-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: east/postgres/main/patroni

- name: 'postgres.main in east: start the routers'
  hosts: [east-1, east-2, east-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: east/postgres/main/routers

- name: 'postgres.main in east: start exporters and backups'
  hosts: [east-1, east-2, east-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: east/postgres/main/upkeep

- name: 'redis.sessions in east: start the nodes'
  hosts: [redis-1, redis-2, redis-3, redis-5, redis-6, redis-4]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: east/redis/sessions/nodes

- name: 'redis.sessions in east: join the nodes'
  hosts: [redis-1]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: east/redis/sessions/layout

- name: 'redis.sessions in east: start exporters and backups'
  hosts: [redis-1, redis-2, redis-3, redis-5, redis-6, redis-4]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: east/redis/sessions/upkeep

- name: 'postgres.catalog in west: start etcd'
  hosts: [rep-1, rep-2, rep-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: west/postgres/catalog/etcd

- name: 'postgres.catalog in west: wait for a majority of etcd, and restart it where needed'
  hosts: [rep-1, rep-2, rep-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: west/postgres/catalog/quorum

- name: 'postgres.catalog in west: start Patroni'
  hosts: [rep-1, rep-2, rep-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: west/postgres/catalog/patroni

- name: 'postgres.catalog in west: start the routers'
  hosts: [rep-1, rep-2, rep-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: west/postgres/catalog/routers

- name: 'postgres.catalog in west: start exporters and backups'
  hosts: [rep-1, rep-2, rep-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: west/postgres/catalog/upkeep

- name: 'postgres.main in west: start etcd'
  hosts: [west-1, west-2, west-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: west/postgres/main/etcd

- name: 'postgres.main in west: wait for a majority of etcd, and restart it where needed'
  hosts: [west-1, west-2, west-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: west/postgres/main/quorum

- name: 'postgres.main in west: start Patroni'
  hosts: [west-1, west-2, west-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: west/postgres/main/patroni

- name: 'postgres.main in west: start the routers'
  hosts: [west-1, west-2, west-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: west/postgres/main/routers

- name: 'postgres.main in west: start exporters and backups'
  hosts: [west-1, west-2, west-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: west/postgres/main/upkeep
