---
# After an interrupted installation, dpkg refuses any other operation. Retry, because the old process may still be running.
- name: Finish interrupted package installations
  ansible.builtin.command: dpkg --force-confdef --force-confold --configure --pending
  environment:
    DEBIAN_FRONTEND: noninteractive
  register: __common_dpkg_configure
  changed_when: true
  until: __common_dpkg_configure is succeeded
  retries: 30
  delay: 10
  when: ansible_facts['packages_half_installed'] | default(false)

- name: Install the base packages
  nebula.ha.packages:
    name: "{{ __common_packages }}"
    install_recommends: false
    update_cache: true
    cache_valid_time: "{{ common_apt_cache_valid_time }}"
    remembered: true
