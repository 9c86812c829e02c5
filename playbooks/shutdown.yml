---
# Powers off all VMs and then all hosts of the cloud, after asking for confirmation (-e shutdown_confirm=true skips that). The VMs
# restart when the hosts are powered on again.
#
# Hosts are selected by a regular expression, because an inventory may omit some groups.
- name: Shut the cloud down
  hosts: ~^(balancers|one_web_hosts|sunstones|caches|frontends|nodes|ceph_hosts)$
  become: true
  gather_facts: false
  tasks:
    - name: Power off the VMs and hosts
      ansible.builtin.import_role: {name: nebula.ha.shutdown, rolespec_validate: false}
