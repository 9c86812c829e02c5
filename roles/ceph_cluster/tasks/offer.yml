---
- name: List the versions in the Ceph repository
  nebula.ha.repository_offer:
    address: "{{ __ceph_cluster_repository }}"
    suite: "{{ 'codename' | nebula.ha.of_system }}"
    components: main
    package: ceph-osd
    key: "{{ 'one_ceph_repository_key' | nebula.ha.setting }}"
    proxy: "{{ __one_proxy }}"
    no_proxy: "{{ __one_proxy | nebula.ha.no_proxy }}"
  register: __ceph_cluster_offer
  run_once: true

- name: Require Ceph's packages in the repository
  ansible.builtin.fail:
    msg: >-
      one_ceph_repository has no Ceph for {{ 'codename' | nebula.ha.of_system }}
      ({{ __ceph_cluster_offer.offer.key_problem or __ceph_cluster_offer.offer.problem or 'ceph-osd is missing' }}). Correct it or
      one_ceph_repository_key.
  when: __ceph_cluster_offered == 0
  run_once: true
