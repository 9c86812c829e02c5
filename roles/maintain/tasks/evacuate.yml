---
- name: Migrate VMs off the node
  nebula.ha.evacuation:
    host: "{{ __maintain_address }}"
    port: "{{ __maintain_port }}"
    name: "{{ inventory_hostname }}"
    wait: "{{ maintain_migration_timeout_s }}"
    stall: "{{ maintain_migration_stall_s }}"
    idle: "{{ [maintain_operation_wait_s | int, 1800] | max }}"
    report_s: "{{ __maintain_report_s }}"
    silence: "{{ __maintain_short_silence if __maintain_monitored else {} }}"
    # No rescue can run after a kill or a lost connection, and the callback shows debug messages only at the end.
    notice: >-
      Evacuating {{ inventory_hostname }}. If this run is interrupted, the node stays disabled, so it is not fenced and its VMs are
      unprotected. Then repeat the command, or return it to service with: {{ __maintain_finish }}
    remember: "{{ maintain_return | bool }}"
    partial: "{{ maintain_bad_link | bool }}"
  delegate_to: "{{ __maintain_peer.name }}"
  register: __maintain_evacuation

- name: Show the migration targets
  ansible.builtin.debug:
    msg: >-
      {{ (__maintain_evacuation.moved.items() | map('join', ' to ') | list + __maintain_evacuation.stays.items() | map('join', ' ') | list)
      | join('; ') or 'No VMs run on ' ~ inventory_hostname ~ '.' }}
