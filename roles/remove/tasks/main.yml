---
- name: Look for the marker of an unfinished rotation of Ceph's keys
  ansible.builtin.stat:
    path: "{{ __one_rotation_marker }}"
  register: __remove_rotation
  when: remove_stage == 'ceph_check' and __one_own_ceph

- name: Require that no rotation of Ceph's keys is unfinished
  ansible.builtin.fail:
    msg: >-
      No host was removed. VMs that still have Ceph's old key would lose their disks when a monitor stops. First finish
      the rotation: nebula.ha.passwords -e passwords_all=true
  when: (remove_stage == 'confirm' and __one_rotation_began | length > 0) or __remove_rotation.stat.exists | default(false)

- name: Validate and confirm the removal
  ansible.builtin.include_tasks: confirm.yml
  when: remove_stage == 'confirm'

# --limit excludes the implicit localhost, and with it the confirmation prompt.
- name: Require the confirmation play
  ansible.builtin.fail:
    msg: "--limit excludes the play that asks for confirmation: add localhost to the limit, as in --limit 'all,localhost,!node3'."
  when: remove_stage != 'confirm' and 'leaving' not in groups

- name: Check that Ceph can tolerate the loss of the leaving hosts
  nebula.ha.ceph_removal:
    hosts: "{{ __remove_ceph_hosts }}"
    state: removable
  when: remove_stage == 'ceph_check' and __remove_ceph_hosts | length > 0 and inventory_hostname == __remove_ceph_admin

# Monitoring expects the hosts until the end of the run, which may be hours away if Ceph has to move data.
- name: Silence the alerts of the leaving hosts
  nebula.ha.alert_silence:
    servers: "{{ remove_frontends | reject('in', __remove_hosts) | map('nebula.ha.host_address', hostvars) | list }}"
    host: "{{ item }}"
    duration: 14400
  loop: "{{ __remove_hosts }}"
  when:
    - remove_stage == 'ceph' and 'one_monitoring' | nebula.ha.setting
    - inventory_hostname == remove_frontends | reject('in', __remove_hosts + __one_absent) | first

- name: Remove leaving hosts from Ceph
  ansible.builtin.include_tasks: ceph.yml
  when: remove_stage == 'ceph' and __remove_ceph_hosts | length > 0

- name: Drain leaving web hosts
  ansible.builtin.include_tasks: drain.yml
  when: remove_stage == 'drain'

- name: Remove leaving front-ends from the zone
  ansible.builtin.include_tasks: zone.yml
  when: remove_stage == 'zone'

- name: Move the virtual IP off the leaving load balancer
  ansible.builtin.include_tasks: virtual_ip.yml
  when: remove_stage == 'virtual_ip'

- name: Stop the services of the leaving host
  ansible.builtin.include_tasks: stop_services.yml
  when: remove_stage == 'host'

- name: Show the remaining manual steps
  ansible.builtin.include_tasks: manual_steps.yml
  when: remove_stage == 'summary'
