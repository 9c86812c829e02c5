---
- name: Add the Ceph repository
  ansible.builtin.import_tasks: repository.yml
  when: __ceph_cluster_repository | length > 0
  tags: [install]

# Clients need the file too: VMs read the current monitors from it when they start.
- name: Install Ceph and write its configuration
  nebula.ha.service:
    packages: "{{ __ceph_cluster_packages if inventory_hostname in ceph_cluster_hosts else [] }}"
    files: >-
      {{ {'/etc/ceph/ceph.conf': lookup('ansible.builtin.template', 'ceph.conf.j2')}
      | combine(__ceph_cluster_files if inventory_hostname in ceph_cluster_hosts else {}) }}
    obsolete: ["{{ __ceph_cluster_program }}/lib-*"]
    # ceph-crash has no key, and would retry every report each ten minutes. Ceph 18's manager writes 23 false ones whenever it starts.
    stopped: "{{ ['ceph-crash.service'] if inventory_hostname in ceph_cluster_hosts else [] }}"
  register: __ceph_cluster_installed
  tags: ["{{ ['install', 'configure', 'service'] | difference(ansible_skip_tags) }}"]

- name: Write the keyrings
  ansible.builtin.import_tasks: keyrings.yml
  when:
    - inventory_hostname in ceph_cluster_hosts
    - not (ansible_check_mode and __ceph_cluster_installed.missing | default([]) | length > 0)
  tags: [configure]

- name: Start the daemons and create the pools
  ansible.builtin.import_tasks: daemons.yml
  when:
    - inventory_hostname in ceph_cluster_hosts
    # The daemons need the keyrings, which such a run has not written.
    - "'configure' not in ansible_skip_tags"
  tags: [service]
