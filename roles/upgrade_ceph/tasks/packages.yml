---
- name: Install Ceph's packages without restarting a daemon
  when: inventory_hostname == __upgrade_ceph_host
  block:
    - name: Finish interrupted package installations
      nebula.ha.package_repair:

    # Tools and libraries of different releases do not work together. ceph-volume is a package of its own from Ceph 17.
    - name: Upgrade all of Ceph's packages
      nebula.ha.packages:
        name: "{{ __upgrade_ceph_state.packages | union(['ceph-volume']) | sort }}"
        state: latest
        install_recommends: false
        policy_rc_d: 101

    - name: Mark the host for a reboot with its next update
      nebula.ha.text_files:
        files: {/run/nebula-ha-reboot-required: "ceph\n"}
