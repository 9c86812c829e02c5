---
- name: Install and configure the leader's services
  nebula.ha.service:
    packages: "{{ leader_services_packages }}"
    files: "{{ __leader_services_texts }}"
    settings:
      /etc/one/oneflow-server.conf:
        settings:
          host: "{{ leader_services_address }}"
      /etc/one/onegate-server.conf:
        settings: "{{ __leader_services_gate }}"
    units: "{{ __leader_services_run }}"
  register: __leader_services_made
  tags: [install, configure, service]

- name: Check that the leader's services run on the leader
  ansible.builtin.include_tasks:
    file: check.yml
    apply:
      tags: [service]
  when:
    - not ansible_check_mode
    - __leader_services_made is changed
  tags: [service]

- name: Remove earlier versions of the leader's programs
  ansible.builtin.command: >-
    find {{ __leader_services_folder | dirname }} -mindepth 2 -maxdepth 2 -type d
    ( -path '{{ __leader_services_folder }}/*' -o -path {{ __leader_services_old_library }} )
    ! -path {{ __leader_services_code | first | dirname | dirname }} -print -exec rm -r {} +
  register: __leader_services_removed
  changed_when: __leader_services_removed.stdout | default('') | length > 0
  when:
    - not ansible_check_mode
    - __leader_services_made is succeeded
  tags: [install, configure, service]
