---
- name: Require that the vault knows of the host's unfinished rotation
  ansible.builtin.fail:
    msg: >-
      A rotation of Ceph's keys began at {{ __ceph_cluster_info.rotation }}, and this vault lacks its secrets. With the inventory of that
      run, finish it: nebula.ha.passwords -e passwords_all=true
  when: __ceph_cluster_info.rotation | default('') not in ['', __one_rotation_began]
