---
# A host that failed to update or boot must not get VMs, so it stays out of service and raises alerts.
- name: End the host's alert silence
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/unsilence.yml"

- name: Report the failure and the state of the host
  ansible.builtin.fail:
    msg: >-
      {{ __maintain_cause }} WARNING: {{ inventory_hostname }} IS NOT BACK IN SERVICE: {{ __maintain_left | join('; ') }}.
      Fix the cause, then {{ 'repeat the command to finish the update, or ' if maintain_update | bool else '' }}run: {{ __maintain_finish }}
  vars:
    __maintain_left: >-
      {{ (['it may be disabled, so that it gets no VMs and is not fenced'] if __maintain_node else [])
      + ([__maintain_units | join(', ') ~ ' may be stopped'] if __maintain_units else [])
      + (['its data in Ceph may lack a replica, which the flag noout keeps Ceph from replacing'] if __maintain_ceph else [])
      + __maintain_silence_left or ['it may be down'] }}
