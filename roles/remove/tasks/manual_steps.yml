---
- name: Show the manual steps after the removal
  ansible.builtin.debug:
    msg: >-
      {{ [__remove_hosts | join(', ')
      ~ ' left the cloud. Update the inventory now: nebula.ha.site adds back every host that is still listed.']
      + (['Cloud credentials are still stored on ' ~ __remove_trusted | join(', ') ~ ': wipe the disks before reuse.']
      if __remove_trusted | length > 0 else []) }}
  vars:
    __remove_trusted: >-
      {{ __remove_hosts | intersect(remove_frontends + remove_web_servers + remove_nodes + remove_balancers
      + __remove_ceph_hosts) }}
