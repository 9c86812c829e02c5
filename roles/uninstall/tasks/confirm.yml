---
- name: Reject an invalid request
  ansible.builtin.fail:
    msg: "{{ (['Nothing was uninstalled.'] + __uninstall_errors) | join('\n') }}"
  vars:
    __uninstall_excluded: "{{ __uninstall_hosts | reject('in', ansible_play_hosts) }}"
    __uninstall_errors: >-
      {{ __uninstall_data.refusals
      + (['--limit excludes ' ~ __uninstall_excluded | join(', ') ~ ', where VMs may run. For single hosts, use nebula.ha.remove.']
      if __uninstall_excluded else [])
      + (['one_adopt is true, so OpenNebula was there before this collection. To remove it anyway, pass -e one_adopt=false']
      if 'one_adopt' | nebula.ha.setting else []) }}
  when: __uninstall_errors | length > 0
  run_once: true

- name: Check the hosts
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/check.yml"
  vars:
    __uninstall_outcome: Nothing was uninstalled.

- name: Confirm the uninstallation
  when: not uninstall_confirm | bool and not ansible_check_mode
  block:
    - name: Ask for confirmation
      ansible.builtin.pause:
        prompt: >-
          The cloud will be removed from {{ __uninstall_hosts | join(', ') }}.
          {{ 'This data will be ERASED: ' ~ __uninstall_data.erased | join(', ') if __uninstall_data.erased else 'Its data stays' }}.
          Type yes to continue
      register: __uninstall_answer
      run_once: true

    - name: Cancel an unconfirmed uninstallation
      ansible.builtin.fail:
        msg: Nothing was uninstalled, because 'yes' was not entered. For unattended runs, pass -e uninstall_confirm=true
      when: __uninstall_answer.user_input | default('') | trim != 'yes'
      run_once: true

    # The prompt may have waited for long.
    - name: Check the hosts again
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/check.yml"
      vars:
        __uninstall_outcome: Nothing was uninstalled.
