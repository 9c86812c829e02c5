---
# Check mode only. On a host without OpenNebula, nothing beyond the installation can be predicted.
- name: Check whether OpenNebula is installed
  ansible.builtin.stat:
    path: /usr/bin/oned
    get_checksum: false
    get_mime: false
  register: __frontend_oned_binary
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

- name: Show what the first run would do
  ansible.builtin.debug:
    msg: >-
      {{ frontend_packages | join(', ') }} would be installed and configured, and {{ inventory_hostname }} would become server
      {{ frontend_rank }} of the zone with the endpoint {{ frontend_endpoint }}.
  changed_when: true
  when: not __frontend_oned_binary.stat.exists
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

- name: End the role on hosts without OpenNebula
  ansible.builtin.meta: end_role
  when: not __frontend_oned_binary.stat.exists
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

- name: Install OpenNebula
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/install.yml"
