- hosts: localhost
  gather_facts: false
  tasks:
    - command: >-
        start-stop-daemon --start --oknodo --background --make-pidfile --pidfile /run/site.pid
        --chdir {{ lookup('env', 'ROBOCONF_DATA_DIR') | quote }}
        --exec /usr/bin/python3 -- -m http.server {{ roboconf.vars.port }}
    - wait_for:
        port: "{{ roboconf.vars.port }}"
