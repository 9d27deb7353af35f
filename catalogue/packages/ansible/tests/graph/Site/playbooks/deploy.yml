- hosts: all
  gather_facts: false
  tasks:
    - template:
        src: index.html.j2
        dest: "{{ lookup('env', 'ROBOCONF_DATA_DIR') }}/index.html"
