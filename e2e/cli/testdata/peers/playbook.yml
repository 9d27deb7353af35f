# For BenchmarkChangedFile. The variable app is the file of the server.
- hosts: all
  tags: unit
  gather_facts: false
  vars: {ansible_python_interpreter: /usr/bin/python3}
  tasks:
    - copy:
        dest: /etc/systemd/system/app.service
        content: "[Service]\nExecStart=/usr/bin/python3 /srv/app.py 8001\n"

- hosts: all
  tags: change
  serial: 1
  gather_facts: false
  vars: {ansible_python_interpreter: /usr/bin/python3}
  tasks:
    - copy: {src: "{{ app }}", dest: /srv/app.py}
    - systemd: {name: app, state: restarted}
    - wait_for: {port: 8001, sleep: 0}
