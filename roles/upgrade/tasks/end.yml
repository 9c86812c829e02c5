---
- name: Require that no host has failed
  ansible.builtin.fail:
    msg: >-
      The API is open, but the upgrade is unfinished, because it has failed on {{ __upgrade_failed_hosts | join(', ') }}. Fix the error
      shown above, then run nebula.ha.upgrade again.
  when: __upgrade_failed_hosts | length > 0
  run_once: true

- name: End the role on the other hosts
  ansible.builtin.meta: end_host
  when: "'frontends' not in group_names"

- name: Make a backup and end the upgrade
  block:
    # The earlier backups of the control plane fit only the old series.
    - name: Make a backup
      ansible.builtin.include_role: {name: nebula.ha.backup, tasks_from: now.yml, rolespec_validate: false}
      when: __one_backups and upgrade_backup | bool
  always:
    # One VM whose backup fails must not keep site and maintain locked out.
    - name: Delete the record of the finished upgrade
      nebula.ha.upgrade_state:
        state: absent
