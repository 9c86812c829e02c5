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
    removes: /var/lib/one/remotes/scheduler/one_drs/optimize
  register: __frontend_one_drs
  changed_when: false
  failed_when: false

- name: Check that OneDRS can run
  ansible.builtin.fail:
    msg: >-
      OneDRS cannot run on {{ inventory_hostname }}: {{ __frontend_one_drs.stderr_lines | last }}. It needs PuLP with CBC, xsdata and
      typing-extensions in /usr/lib/one/python. Install OpenNebula packages that include them, or set one_rebalance to off.
  when: __frontend_one_drs.rc | default(0) != 0

# A package's script may take the rights of others from the drivers.
- name: Install the guarded optimizer
  nebula.ha.text_files:
    directories:
      /var/lib/one/remotes/scheduler/nebula_drs: {owner: oneadmin, group: oneadmin, mode: "0750"}
    files:
      /var/lib/one/remotes/scheduler/nebula_drs/optimize:
        content: "{{ lookup('ansible.builtin.file', 'drs_guard.py', rstrip=false) }}"
        owner: oneadmin
        group: oneadmin
        mode: "0750"
