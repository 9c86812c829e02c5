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

- name: Report that the record is not written
  ansible.builtin.debug:
    msg: "Status may misreport the maintenance of {{ inventory_hostname }}, which the zone has not recorded: {{ __maintain_record.msg }}"
  when: __maintain_record.msg is defined
