---
- name: Install the YAML library for OneDRS
  nebula.ha.packages:
    name: [python3-yaml]
    install_recommends: false
  when: "'python3-yaml' not in ansible_facts['packages'] | default({})"

- name: Load the libraries and the solver of OneDRS
  ansible.builtin.command:
    argv:
      - /usr/bin/python3
      - -Bc
      - >-
        import sys; sys.path.insert(0, '/usr/lib/one/python'); import pulp, xsdata.formats.dataclass.parsers, yaml;
        sys.exit(0 if pulp.PULP_CBC_CMD().available() else 'the solver CBC is missing')
    removes: "{{ __frontend_schedulers }}/one_drs/optimize"
  register: __frontend_one_drs
  changed_when: false
  failed_when: false

- name: Check that OneDRS can run
  ansible.builtin.fail:
    msg: >-
      OneDRS cannot run on {{ inventory_hostname }}: {{ __frontend_one_drs.stderr_lines | last }}. It needs PuLP with CBC, xsdata and
      typing-extensions in /usr/lib/one/python. Install OpenNebula packages that include them, or set one_rebalance to off.
  when: __frontend_one_drs.rc | default(0) != 0

- name: Create the directory of the guarded optimizer
  ansible.builtin.file:
    path: "{{ __frontend_schedulers }}/nebula_drs"
    state: directory
    owner: oneadmin
    group: oneadmin
    mode: "0755"

- name: Install the guarded optimizer
  ansible.builtin.copy:
    src: drs_guard.py
    dest: "{{ __frontend_schedulers }}/nebula_drs/optimize"
    owner: oneadmin
    group: oneadmin
    mode: "0755"
