---
# Earlier releases limited this wait with maintain_wait_s alone.
- name: Wait until the host is reachable
  ansible.builtin.wait_for_connection:
    timeout: "{{ [maintain_reboot_timeout_s | int, maintain_wait_s | int] | max }}"

# The work may have used up the silence, and Ceph's recovery can take hours.
- name: Renew the host's alert silence
  nebula.ha.alert_silence:
    servers: "{{ __maintain_alertmanagers }}"
    host: "{{ inventory_hostname }}"
    duration: "{{ maintain_silence_s }}"
  delegate_to: "{{ __maintain_peer.name }}"
  when: __maintain_monitored

- name: Start the services that were stopped for maintenance
  nebula.ha.unit_started:
    name: "{{ item }}"
    wait: "{{ __one_oned_start_s }}"
  loop: "{{ __maintain_units | reverse }}"

- name: Wait until the zone is healthy with the host
  nebula.ha.zone_health:
    host: "{{ __maintain_address }}"
    port: "{{ __maintain_port }}"
    wait: "{{ maintain_wait_s }}"
    missing: "{{ __maintain_missing }}"
  delegate_to: "{{ __maintain_peer.name }}"
  when: __maintain_endpoint | length > 0

- name: Start the web interface, which maintain_bad_link stops
  when: maintain_done | bool and __maintain_web | length > 0
  block:
    - name: Find the unit of the web interface
      nebula.ha.unit_info:
        name: "{{ __maintain_web | first }}"
        beside: "{{ __maintain_web }}"
      register: __maintain_web_units

    - name: Start the web interface
      nebula.ha.unit_started:
        name: "{{ item }}"
      loop: "{{ __maintain_web_units.enabled | default([]) }}"

- name: Wait until Ceph has recovered
  nebula.ha.ceph_maintenance:
    name: "{{ inventory_hostname }}"
    state: left
    wait: "{{ maintain_wait_s }}"
  when: __maintain_ceph

- name: Enable the node and wait until the zone monitors it
  ansible.builtin.include_role:
    name: nebula.ha.kvm_node
    tasks_from: register.yml
  vars:
    kvm_node_state: enabled
    kvm_node_frontend: "{{ __maintain_peer.name }}"
  when: __maintain_node

- name: Record the end of the maintenance
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/record.yml"
  vars: {__maintain_record_state: absent}

# The alerts take a few minutes to resolve.
- name: Shorten the host's alert silence to five minutes
  nebula.ha.alert_silence:
    servers: "{{ __maintain_alertmanagers }}"
    host: "{{ inventory_hostname }}"
    duration: 300
    create: false
  delegate_to: "{{ __maintain_peer.name }}"
  when: __maintain_monitored
