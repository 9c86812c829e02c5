---
# For playbooks that list the roles of a release without the gate.
- name: Install the API gate
  ansible.builtin.include_role:
    name: nebula.ha.api_gate
    rolespec_validate: false
  when: __api_gate_service is undefined
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

- name: Install and configure the leader's services
  nebula.ha.service:
    packages: "{{ leader_services_packages }}"
    files: "{{ __leader_services_files }}"
    obsolete:
      - "{{ __leader_services_old_library }}"
    settings:
      /etc/one/oneflow-server.conf:
        settings:
          host: "{{ leader_services_address }}"
          one_xmlrpc: "{{ __leader_services_oned | replace('SERVICE', 'oneflow') }}"
      /etc/one/onegate-server.conf:
        settings: "{{ __leader_services_gate }}"
    units: "{{ __leader_services_unit_states }}"
  register: __leader_services_result
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

- name: Check that the leader's services run on the leader
  ansible.builtin.include_tasks:
    file: check.yml
    apply:
      tags: [service]
  when:
    - not ansible_check_mode
    - __leader_services_result is changed
  tags: [service]
