---
- name: Set up monitoring
  hosts: "{{ 'cloud' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  tasks:
    - name: Install the command nebula-ha
      ansible.builtin.import_role: {name: nebula.ha.cli, rolespec_validate: false}

    - name: Configure the exporters, Prometheus and Alertmanager
      ansible.builtin.import_role: {name: nebula.ha.monitoring, rolespec_validate: false}
      vars:
        __monitoring_follows_cli: true # which has just selected the same probes

    # The last programs have been restarted.
    - name: Delete the code of earlier versions
      ansible.builtin.import_role: {name: nebula.ha.runtime, rolespec_validate: false}
      when: __runtime_result.has_earlier | default(true)
