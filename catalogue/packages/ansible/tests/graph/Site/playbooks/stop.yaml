- hosts: all
  gather_facts: false
  tasks:
    - command: start-stop-daemon --stop --oknodo --retry 5 --remove-pidfile --pidfile /run/site.pid
