---
# Reverts what leave.yml has changed. Each step is tried whatever happened to the others, and the last task reports those that failed.
- name: End the host's alert silence
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/unsilence.yml"

- name: Revert the changes
  ignore_unreachable: true
  block:
    - name: Start the services that this run has stopped
      nebula.ha.unit_started:
        name: "{{ item }}"
        wait: "{{ __one_oned_start_s }}"
      loop: "{{ __maintain_stopped.results | default([]) | select('changed') | map(attribute='item') | reverse }}"
      failed_when: false
      register: __maintain_restarted

    - name: Enable the node and abort its migrations
      nebula.ha.evacuation:
        host: "{{ __maintain_address }}"
        port: "{{ __maintain_port }}"
        name: "{{ inventory_hostname }}"
        state: cancelled
        enable: "{{ __maintain_plan.was_enabled | default(false) }}"
      delegate_to: "{{ __maintain_peer.name }}"
      failed_when: false
      register: __maintain_cancelled
      when: __maintain_node

    - name: Let Ceph rebalance the host's data again  # noqa: no-handler - a failed host runs none
      nebula.ha.ceph_maintenance:
        name: "{{ inventory_hostname }}"
        state: left
        wait: "{{ maintain_wait_s }}"
      failed_when: false
      register: __maintain_ceph_left
      when: __maintain_noout.changed | default(false)

- name: Delete the record that this run has made  # noqa: no-handler
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/record.yml"
  vars: {__maintain_record_state: absent}
  when: __maintain_record.changed | default(false)

- name: Report the failure and the state of the host
  ansible.builtin.fail:
    msg: >-
      {{ __maintain_cause }}
      {{ 'Nothing was changed.' if ansible_check_mode
      else 'WARNING: ' ~ inventory_hostname ~ ' IS NOT BACK IN SERVICE: ' ~ __maintain_left | join('; ') ~ '. To return it, run: '
      ~ __maintain_finish if __maintain_left
      else 'The maintenance was cancelled, and ' ~ inventory_hostname ~ ' is in service as before.'
      ~ (' VMs that have migrated stay on their new nodes.' if __maintain_node else '') }}
  vars:
    __maintain_unstarted: "{{ __maintain_restarted.results | default([]) | selectattr('msg', 'defined') | map(attribute='item') | list }}"
    __maintain_left: >-
      {{ ([] if not __maintain_node
      else ['it may be disabled, so that it is not fenced, and a migration may still run (' ~ __maintain_cancelled.msg ~ ')']
      if __maintain_cancelled.msg is defined
      else [] if __maintain_plan.was_enabled else ['it stays disabled as it was before this run, so it is not fenced'])
      + __maintain_cancelled.stays | default({}) | items | map('join', ' ') | list
      + ([__maintain_unstarted | join(', ') ~ ' did not start'] if __maintain_unstarted else [])
      + (['Ceph has not recovered (' ~ __maintain_ceph_left.msg ~ ')'] if __maintain_ceph_left.msg is defined else [])
      + __maintain_silence_left }}
