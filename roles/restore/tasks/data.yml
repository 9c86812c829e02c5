---
- name: Find the reachable front-ends and the running restores
  ansible.builtin.command:  # noqa: command-instead-of-module (no module lists units by a pattern)
    argv: [systemctl, list-units, --state=running, --no-legend, nebula-restore-*]
  register: __restore_jobs
  changed_when: false
  check_mode: false
  ignore_unreachable: true
  any_errors_fatal: false

- name: Require a front-end
  ansible.builtin.fail:
    msg: No front-end is reachable.
  when: __restore_reachable | length == 0
  run_once: true

- name: List or fetch files
  ansible.builtin.include_tasks: files.yml
  when: __restore_files and inventory_hostname == __restore_reachable | first

- name: End the role after a request for files
  ansible.builtin.meta: end_role
  when: __restore_files

- name: Restore the images and VMs
  nebula.ha.restore_job:
    argv: "{{ [__restore_command] + __restore_arguments }}"
    report_s: 30
  register: __restore_job
  changed_when: __restore_job.stdout_lines | default([]) | reject('match', 'Nothing') | list | length > 0
  delegate_to: "{{ __restore_worker }}"
  when: not (restore_confirm | bool or ansible_check_mode)
  run_once: true

- name: Confirm the restore, or plan that of a VM
  ansible.builtin.command:
    argv: "{{ [__restore_command] + __restore_arguments }}"
  register: __restore_result
  changed_when: __restore_result.stdout_lines | reject('match', 'Nothing') | list | length > 0
  check_mode: false
  delegate_to: "{{ __restore_worker }}"
  when: __restore_job is skipped and not __restore_zone
  run_once: true

- name: Show the result
  ansible.builtin.debug:
    msg: >-
      {{ (__restore_result if __restore_job is skipped else __restore_job).stdout_lines
      + ([__restore_reminder] if __restore_zone else []) }}
  when: __restore_job is not skipped or __restore_result is not skipped
  run_once: true

# The new hosts enforce from the start, so preflight has compared nothing. Stopping for a choice would delay the VMs.
- name: Compare the restored objects with the allow-list
  when: __restore_enforces_by_default and not ansible_check_mode
  run_once: true
  block:
    - name: Find what the allow-list refuses
      nebula.ha.allow_list_info:
        version: "{{ 'one_version' | nebula.ha.setting }}"
        extra: "{{ 'one_allow_list_extra' | nebula.ha.setting }}"
      register: __restore_allow_list
      delegate_to: "{{ __restore_worker }}"

    - name: Show what the allow-list refuses
      ansible.builtin.debug:
        msg: "{{ [__restore_allow_list_advice] + __restore_unlisted }}"
      when: __restore_unlisted | length > 0

- name: Report the declared resources that failed
  ansible.builtin.fail:
    msg: "{{ (['The cloud is restored. nebula.ha.site retries these resources:'] + __restore_resource_errors) | join('\n') }}"
  when: __restore_resource_errors | length > 0
  run_once: true
