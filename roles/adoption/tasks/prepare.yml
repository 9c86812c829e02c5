---
# The hooks of a front-end that was left out would still move the virtual IP.
- name: Check that no front-end has failed in this run
  ansible.builtin.fail:
    msg: >-
      {{ groups['nebula_adopting'] | difference(ansible_play_hosts) | join(', ') }} failed earlier in this run. Fix the error shown above,
      then run the playbook again. The zone was not changed.
  when: groups['nebula_adopting'] | difference(ansible_play_hosts) | length > 0
  run_once: true

- name: Install nftables for the virtual IP
  nebula.ha.packages:
    name: [nftables]
    install_recommends: false
  when: __adoption_saved.hands_over and 'nftables' not in ansible_facts['packages']

- name: Accept the new database password and hold the virtual IP
  nebula.ha.adoption:
    state: prepared

- name: Select the hosts that take part in the handover of the virtual IP
  ansible.builtin.add_host:
    name: "{{ item }}"
    groups: nebula_handover
  loop: "{{ ansible_play_hosts | union(__adoption_balancers) }}"
  changed_when: false # changes only the inventory in memory
  when: ansible_play_hosts | map('extract', hostvars, ['__adoption_saved', 'hands_over']) is any

- name: Switch to oneadmin's new password
  when: __adoption_rotates_oneadmin
  block:
    - name: Make every server accept oneadmin's new password too
      nebula.ha.zone_password:
        host: "{{ __adoption_address }}"
        port: "{{ __adoption_port }}"
        password: "{{ one_oneadmin_password }}"
        state: known
      throttle: 1 # not run_once: a front-end with a separate zone must not be locked out of it

    # Written before any oned stops. The file tells the next run that the servers accept the password.
    - name: Write oneadmin's new password
      nebula.ha.service:
        secret_files:
          /var/lib/one/.one/one_auth:
            content: "oneadmin:{{ one_oneadmin_password }}\n"
            owner: oneadmin
            group: oneadmin

# The loopback proxy of a web host needs OneFlow's port on 127.0.0.1.
- name: Move OneFlow to the host's own address
  nebula.ha.service:
    settings:
      /etc/one/oneflow-server.conf:
        settings:
          host: "{{ __adoption_address }}"
    units:
      opennebula-flow.service: {enabled: false, started: false, at_once: true, restart: [/etc/one/oneflow-server.conf]}
  when: "'opennebula-flow' in ansible_facts['packages']"
