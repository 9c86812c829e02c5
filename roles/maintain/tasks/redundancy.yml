---
- name: Wait until the zone has a quorum without the host
  nebula.ha.zone_health:
    host: "{{ __maintain_address }}"
    port: "{{ __maintain_port }}"
    wait: "{{ maintain_wait_s }}"
    stopping: "{{ __maintain_endpoint }}"
    missing: "{{ __maintain_missing + [__maintain_endpoint] * __maintain_resumes }}"
  delegate_to: "{{ __maintain_peer.name }}"
  when: __maintain_endpoint | length > 0

- name: Wait until Ceph can tolerate the loss of the host
  nebula.ha.ceph_maintenance:
    name: "{{ inventory_hostname }}"
    state: expendable
    wait: "{{ maintain_wait_s }}"
  when: __maintain_ceph

- name: Check that the gateways can do without the host
  ansible.builtin.include_tasks: gateways.yml
  when: "'nebula-gateway' in __maintain_units"
