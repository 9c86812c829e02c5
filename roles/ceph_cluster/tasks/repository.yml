---
- name: Fetch the signing key of the Ceph repository
  nebula.ha.repository_key:
    url: "{{ 'one_ceph_repository_key' | nebula.ha.setting }}"
    dest: /usr/share/keyrings/nebula-ha-ceph.asc
    proxy: "{{ __one_proxy }}"
    no_proxy: "{{ __one_proxy | nebula.ha.no_proxy }}"

- name: Write the source of the Ceph repository
  nebula.ha.text_files:
    files:
      /etc/apt/sources.list.d/nebula-ha-ceph.sources: "{{ lookup('nebula.ha.template', 'ceph.sources.j2') }}"
  # The old or the new URL may contain a login.
  diff: false

# Runs every time, because an interrupted run may have written the source without fetching its lists.
- name: Update apt's package lists
  nebula.ha.packages:
    update_cache: true
  changed_when: false
  when: not ansible_check_mode
