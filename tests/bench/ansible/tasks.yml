# The tasks of tasks.lua.
- hosts: all
  gather_facts: false
  vars:
    app: "{{ root }}/{{ inventory_hostname }}"
  tasks:
    - ansible.builtin.file: { path: "{{ app }}", state: directory, mode: "0755" }
    - ansible.builtin.copy: { dest: "{{ app }}/app.conf", content: "name={{ inventory_hostname }}\n", mode: "0644" }
    - ansible.builtin.lineinfile: { path: "{{ app }}/defaults", line: RELEASE=1, create: true, mode: "0644" }
    - ansible.builtin.file: { path: "{{ app }}/active", src: app.conf, state: link }
    - ansible.builtin.command: "true"
