---
- name: Move the data and the monitors off the leaving hosts
  nebula.ha.ceph_removal:
    hosts: "{{ __remove_ceph_hosts }}"
    state: drained
    wait: "{{ remove_ceph_wait_s }}"
  when: inventory_hostname == __remove_ceph_admin

- name: Stop Ceph on the leaving hosts
  when: inventory_hostname in __remove_ceph_hosts
  ignore_unreachable: true
  any_errors_fatal: false
  block:
    - name: Stop and disable Ceph's daemons
      nebula.ha.service:
        stopped: [ceph-mds@*.service, ceph-mgr@*.service, ceph-osd@*.service, ceph-mon@*.service, nebula-ceph-modules.timer]

    # A monitor that was removed refuses to start, so it would keep the host from being added again.
    - name: Delete the monitor's database
      ansible.builtin.file:
        path: /var/lib/ceph/mon/ceph-{{ inventory_hostname }}
        state: absent

- name: Delete the leaving hosts from Ceph
  nebula.ha.ceph_removal:
    hosts: "{{ __remove_ceph_hosts }}"
    state: absent
  when: inventory_hostname == __remove_ceph_admin
