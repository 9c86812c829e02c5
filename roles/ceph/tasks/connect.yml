---
- name: Install the Ceph client
  nebula.ha.service:
    packages: "{{ ceph_packages + (ceph_node_packages if __ceph_is_node else []) }}"
    files: "{{ {__one_ceph_conf: lookup('ansible.builtin.template', 'nebula-ha.conf.j2')} }}"
  tags: ["{{ ['install', 'configure', 'service'] | difference(ansible_skip_tags) }}"]

- name: Check whether oneadmin exists
  ansible.builtin.getent:
    database: group
    key: oneadmin
    fail_key: false
  when: ansible_check_mode
  tags: ["{{ ['install', 'configure', 'service'] | difference(ansible_skip_tags) }}"]

- name: Write the Ceph keyring
  ansible.builtin.template:
    src: nebula-ha.keyring.j2
    dest: "{{ __ceph_keyring }}"
    owner: root
    group: oneadmin
    mode: "0640"
  no_log: true
  when: not ansible_check_mode or ansible_facts['getent_group']['oneadmin'] is truthy
  tags: [configure]

- name: Store the Ceph key as a libvirt secret
  nebula.ha.libvirt_secret:
    uuid: "{{ __one_ceph_secret }}"
    usage: "client.{{ ceph_user }} of nebula.ha"
    value: "{{ ceph_key }}"
  when: __ceph_is_node
  tags: [configure, service]
