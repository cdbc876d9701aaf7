# The machines of orders. To reach one by another address, account or port, add an inventory of your own with a second -i.
all:
  vars:
    ansible_pipelining: true
    ansible_python_interpreter: /usr/bin/python3
  hosts:
    cat-1:
      ansible_host: '10.1.1.21'
    cat-2:
      ansible_host: '10.1.2.21'
    cat-3:
      ansible_host: '10.1.3.21'
    east-1:
      ansible_host: '10.1.1.11'
    east-2:
      ansible_host: '10.1.2.11'
    east-3:
      ansible_host: '10.1.3.11'
    redis-1:
      ansible_host: '10.1.1.31'
    redis-2:
      ansible_host: '10.1.2.31'
    redis-3:
      ansible_host: '10.1.3.31'
    redis-5:
      ansible_host: '10.1.2.32'
    redis-6:
      ansible_host: '10.1.3.32'
    redis-4:
      ansible_host: '10.1.1.32'
    rep-1:
      ansible_host: '10.2.1.21'
    rep-2:
      ansible_host: '10.2.2.21'
    rep-3:
      ansible_host: '10.2.3.21'
    west-1:
      ansible_host: '10.2.1.11'
    west-2:
      ansible_host: '10.2.2.11'
    west-3:
      ansible_host: '10.2.3.11'
  children:
    postgres_catalog:
      hosts:
        cat-1:
        cat-2:
        cat-3:
        rep-1:
        rep-2:
        rep-3:
    postgres_main:
      hosts:
        east-1:
        east-2:
        east-3:
        west-1:
        west-2:
        west-3:
    redis_sessions:
      hosts:
        redis-1:
        redis-2:
        redis-3:
        redis-5:
        redis-6:
        redis-4:
    region_east:
      hosts:
        cat-1:
        cat-2:
        cat-3:
        east-1:
        east-2:
        east-3:
        redis-1:
        redis-2:
        redis-3:
        redis-5:
        redis-6:
        redis-4:
    region_west:
      hosts:
        rep-1:
        rep-2:
        rep-3:
        west-1:
        west-2:
        west-3:
