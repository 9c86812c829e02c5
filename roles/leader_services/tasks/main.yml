---
- name: Install and configure the leader's services
  nebula.ha.service:
    packages: "{{ leader_services_packages }}"
    files: "{{ __leader_services_files }}"
    obsolete:
      - "{{ __leader_services_directory }}/lib-*"
      - "{{ __leader_services_old_library }}"
    settings:
      /etc/one/oneflow-server.conf:
        settings:
          host: "{{ leader_services_address }}"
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
