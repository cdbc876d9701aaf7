# The machines of cache. To reach one by another address, account or port, add an inventory of your own with a second -i.
all:
  vars:
    ansible_pipelining: true
    ansible_python_interpreter: /usr/bin/python3
  hosts:
    redis-1:
      ansible_host: '10.0.1.41'
    redis-2:
      ansible_host: '10.0.2.41'
    redis-3:
      ansible_host: '10.0.3.41'
  children:
    redis_pages:
      hosts:
        redis-1:
        redis-2:
        redis-3:
    region_home:
      hosts:
        redis-1:
        redis-2:
        redis-3:
