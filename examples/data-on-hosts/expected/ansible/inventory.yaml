# The machines of ledger. To reach one by another address, account or port, add an inventory of your own with a second -i.
all:
  vars:
    ansible_pipelining: true
    ansible_python_interpreter: /usr/bin/python3
  hosts:
    pg-1:
      ansible_host: '10.0.1.11'
    pg-2:
      ansible_host: '10.0.2.11'
    pg-3:
      ansible_host: '10.0.3.11'
    redis-1:
      ansible_host: '10.0.1.21'
    redis-2:
      ansible_host: '10.0.2.21'
    redis-3:
      ansible_host: '10.0.3.21'
    redis-5:
      ansible_host: '10.0.2.22'
    redis-6:
      ansible_host: '10.0.3.22'
    redis-4:
      ansible_host: '10.0.1.22'
  children:
    postgres_main:
      hosts:
        pg-1:
        pg-2:
        pg-3:
    redis_sessions:
      hosts:
        redis-1:
        redis-2:
        redis-3:
        redis-5:
        redis-6:
        redis-4:
    region_home:
      hosts:
        pg-1:
        pg-2:
        pg-3:
        redis-1:
        redis-2:
        redis-3:
        redis-5:
        redis-6:
        redis-4:
