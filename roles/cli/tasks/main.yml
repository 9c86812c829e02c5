---
- name: Select the host's health probes
  ansible.builtin.import_role:
    name: nebula.ha.health
    tasks_from: options.yml
    rolespec_validate: false
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

- name: Install nebula-ha and its socket
  nebula.ha.service:
    packages: "{{ ['bash-completion'] if 'frontends' in group_names else [] }}"
    files: "{{ __cli_code | combine(__cli_files, __cli_frontend_files if 'frontends' in group_names else {}) }}"
    units:
      nebula-status.socket:
        at_once: true
        restart: [/etc/systemd/system/nebula-status.socket]
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"
