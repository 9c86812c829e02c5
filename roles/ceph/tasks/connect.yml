---
- name: Install the Ceph client and write its keyring
  nebula.ha.service:
    packages: "{{ ceph_packages + (ceph_node_packages if __ceph_is_node or __one_backups else []) }}"
    files: >-
      {{ {__one_ceph_conf: lookup('nebula.ha.template', 'nebula-ha.conf.j2'),
      '/etc/tmpfiles.d/nebula-staging.conf': lookup('nebula.ha.template', 'nebula-staging.conf.j2')} }}
    secret_files: >-
      {{ {__ceph_keyring: {'content': lookup('nebula.ha.template', 'nebula-ha.keyring.j2'), 'group': 'oneadmin', 'mode': '0640'}} }}
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

- name: Store the Ceph key as a libvirt secret
  nebula.ha.libvirt_secret:
    uuid: "{{ __one_ceph_secret }}"
    usage: "client.{{ ceph_user }} of nebula.ha"
    value: "{{ ceph_key }}"
  when: __ceph_is_node
  tags: [configure, service]
