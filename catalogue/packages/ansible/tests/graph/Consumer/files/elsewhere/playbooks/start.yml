- hosts: databases
  tasks:
    - ping:
