---
# Only reports depend on the record, so a zone that cannot write it must not hold up the work.
- name: Record in the zone whether the host is in maintenance
  nebula.ha.maintenance_record:
    host: "{{ __maintain_address }}"
    port: "{{ __maintain_port }}"
    name: "{{ inventory_hostname }}"
    state: "{{ __maintain_record_state }}"
  delegate_to: "{{ __maintain_peer.name }}"
  register: __maintain_record
  failed_when: false
  ignore_unreachable: true
  any_errors_fatal: false
  when: not ansible_check_mode
