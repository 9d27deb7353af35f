- hosts: all
  gather_facts: false
  vars:
    site: "{{ roboconf.imports.Site[0] }}"
  tasks:
    - uri:
        url: http://{{ site.ip }}:{{ site.port }}/
        return_content: true
        use_proxy: false
      register: page

    - name: A value is no template
      assert:
        that:
          - "'6*7' in site.text and site.text.endswith('é')"
          - "page.content | trim == '/web/site: ' ~ site.text"
          - roboconf.imports.Nothing == []

    - name: A failure names its line, whatever the locale
      command:
        argv: ["{{ playbook_dir }}/../installers/ansible", start]
        chdir: "{{ roboconf.filesDir }}/{{ item.recipe }}"
      environment:
        LC_ALL: "{{ item.locale }}"
      register: run
      failed_when: run.rc == 0 or item.cause not in run.stderr_lines[-1]
      loop:
        - {recipe: elsewhere, locale: C, cause: "start.yml:1: no host matches databases"}
        - {recipe: failing, locale: xx_XX.UTF-8, cause: "start.yml:4: on purpose"}
