---
- name: Create the update-in-progress marker
  ansible.builtin.copy:
    content: ""
    dest: "{{ __maintain_marker }}"
    mode: "0644"
  when: maintain_update | bool

# Packages must not start services before the reboot, because other hosts have taken them over.
- name: Install the system updates
  nebula.ha.packages:
    upgrade: dist
    policy_rc_d: 101
  register: __maintain_installed
  ignore_unreachable: true
  when: maintain_update | bool

# Ansible runs no rescue for an unreachable host.
- name: Require that the update has finished
  ansible.builtin.fail:
    msg: "{{ inventory_hostname }} became unreachable during its update: {{ __maintain_installed.msg }}"
  when: __maintain_installed is unreachable

- name: Upgrade Debian
  ansible.builtin.include_role: {name: nebula.ha.upgrade_debian, tasks_from: install.yml, rolespec_validate: false}
  when: __maintain_upgrades_debian

- name: Reboot the host
  ansible.builtin.reboot:
    msg: Restarted by nebula.ha.maintain
    reboot_timeout: "{{ maintain_reboot_timeout_s }}"
  when: not __maintain_keeps_ceph

- name: Record that the host runs the new release of Debian
  nebula.ha.debian_upgrade:
    phase: returning
    step: "{{ __upgrade_debian_plan.step }}"
  when: __maintain_upgrades_debian
