- hosts: all
  gather_facts: false
  tasks:
    - fail:
        msg: on purpose
