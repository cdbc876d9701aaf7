# Installs and starts the data stores of ledger. README.md explains it.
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

- name: 'postgres.main in home: start etcd'
  hosts: [pg-1, pg-2, pg-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: home/postgres/main/etcd

- name: 'postgres.main in home: wait for a majority of etcd, and restart it where needed'
  hosts: [pg-1, pg-2, pg-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: home/postgres/main/quorum

- name: 'postgres.main in home: merge changed settings into a running cluster'
  hosts: [pg-1, pg-2, pg-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: home/postgres/main/settings

- name: 'postgres.main in home: start Patroni'
  hosts: [pg-1, pg-2, pg-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: home/postgres/main/patroni

- name: 'postgres.main in home: start the routers'
  hosts: [pg-1, pg-2, pg-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: home/postgres/main/routers

- name: 'postgres.main in home: start exporters and backups'
  hosts: [pg-1, pg-2, pg-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: home/postgres/main/upkeep

- name: 'postgres.main in home: confirm that each member has the settings'
  hosts: [pg-1, pg-2, pg-3]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: home/postgres/main/confirm

- name: 'redis.sessions in home: start the nodes'
  hosts: [redis-1, redis-2, redis-3, redis-5, redis-6, redis-4]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: home/redis/sessions/nodes

- name: 'redis.sessions in home: join the nodes'
  hosts: [redis-1]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: home/redis/sessions/layout

- name: 'redis.sessions in home: start exporters and backups'
  hosts: [redis-1, redis-2, redis-3, redis-5, redis-6, redis-4]
  become: true
  gather_facts: false
  serial: 1
  tags: [start]
  tasks:
    - ansible.builtin.import_tasks: tasks/step.yaml
      vars:
        hagen_step: home/redis/sessions/upkeep
