---
- name: Wait until the zone has a quorum without the host
  nebula.ha.zone_health:
    host: "{{ __maintain_address }}"
    port: "{{ __maintain_port }}"
    wait: "{{ maintain_wait_s }}"
    stopping: "{{ __maintain_endpoint }}"
  delegate_to: "{{ __maintain_peer.name }}"
  when: __maintain_endpoint | length > 0

- name: Wait until Ceph can tolerate the loss of the host
  nebula.ha.ceph_maintenance:
    name: "{{ inventory_hostname }}"
    state: expendable
    wait: "{{ maintain_wait_s }}"
  when: __maintain_ceph

- name: Silence the host's alerts
  nebula.ha.alert_silence:
    servers: "{{ __maintain_alertmanagers }}"
    host: "{{ inventory_hostname }}"
    duration: "{{ maintain_silence_s }}"
  delegate_to: "{{ __maintain_peer.name }}"
  when: "'one_monitoring' | nebula.ha.setting"

- name: Migrate VMs off the node
  nebula.ha.evacuation:
    host: "{{ __maintain_address }}"
    port: "{{ __maintain_port }}"
    name: "{{ inventory_hostname }}"
    wait: "{{ maintain_migration_timeout_s }}"
    remember: "{{ maintain_return | bool }}"
  delegate_to: "{{ __maintain_peer.name }}"
  register: __maintain_evacuation
  when: inventory_hostname in maintain_nodes

- name: Show the migration targets
  ansible.builtin.debug:
    msg: >-
      {{ (__maintain_evacuation.moved.items() | map('join', ' to ') | list + __maintain_evacuation.stays.items() | map('join', ' ') | list)
      | join('; ') or 'No VMs run on ' ~ inventory_hostname ~ '.' }}
  when: inventory_hostname in maintain_nodes

# The module checks Ceph's redundancy again, because the migrations may have taken a long time.
- name: Stop Ceph from rebalancing the host's data
  nebula.ha.ceph_maintenance:
    name: "{{ inventory_hostname }}"
    state: entered
    wait: "{{ maintain_wait_s }}"
  when: __maintain_ceph

- name: Stop the services that fail over to other hosts
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    state: stopped
  loop: "{{ __maintain_units }}"

- name: Wait until the other front-ends have a leader
  nebula.ha.zone_health:
    host: "{{ __maintain_address }}"
    port: "{{ __maintain_port }}"
    wait: "{{ maintain_wait_s }}"
    until: leader
  delegate_to: "{{ __maintain_peer.name }}"
  when: __maintain_endpoint | length > 0
