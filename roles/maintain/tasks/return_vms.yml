---
# Uses the VM list in the node's attribute, not maintain_return, so that any later run completes an interrupted one.
- name: Migrate the recorded VMs back to the node
  nebula.ha.evacuation:
    host: "{{ __maintain_address }}"
    port: "{{ __maintain_port }}"
    name: "{{ inventory_hostname }}"
    wait: "{{ maintain_migration_timeout_s }}"
    stall: "{{ maintain_migration_stall_s }}"
    idle: "{{ [maintain_operation_wait_s | int, 1800] | max }}"
    report_s: "{{ __maintain_report_s }}"
    state: returned
  delegate_to: "{{ __maintain_peer.name }}"
  register: __maintain_returned

- name: Show which VMs return  # noqa: no-handler
  ansible.builtin.debug:
    msg: >-
      {{ (__maintain_returned.moved.items() | map('join', ' to ') | list + __maintain_returned.stays.items() | map('join', ' ') | list)
      | join('; ') or 'No VMs are left to return to ' ~ inventory_hostname ~ '.' }}
  when: __maintain_returned is changed
