---
- name: Check that the cloud is ready for the next host
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/gate.yml"
  when: inventory_hostname not in __upgrade_debian_plan.interrupted

- name: Record that the host leaves service
  nebula.ha.debian_upgrade:
    phase: "{{ 'rebooting' if __upgrade_debian_turn == 'reboot' else 'leaving' }}"
    step: "{{ __upgrade_debian_plan.step }}"
  when: inventory_hostname not in __upgrade_debian_plan.interrupted

- name: Take the host out of service, change it and return it
  ansible.builtin.include_role: {name: nebula.ha.maintain, tasks_from: host.yml, rolespec_validate: false}
  vars:
    maintain_reboot: true
    maintain_update: false
    maintain_done: "{{ __upgrade_debian_turn in ['resume', 'return'] }}"
    __maintain_upgrades_debian: "{{ __upgrade_debian_turn == 'packages' }}"
    __maintain_keeps_ceph: >-
      {{ inventory_hostname in __upgrade_debian_ceph_hosts and __upgrade_debian_turn != 'reboot'
      and not __upgrade_debian_plan.is_configured }}
    __maintain_resumes: "{{ inventory_hostname in __upgrade_debian_plan.interrupted }}"
    __maintain_finish: "{{ __upgrade_debian_command }}"

- name: Record that the host is back in service
  nebula.ha.debian_upgrade:
    phase: "{{ {'packages': 'installed', 'resume': 'installed', 'reboot': 'rebooted', 'return': 'current'}[__upgrade_debian_turn] }}"
    step: "{{ __upgrade_debian_plan.step }}"
