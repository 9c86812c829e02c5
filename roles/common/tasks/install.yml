---
- name: Finish interrupted package installations
  nebula.ha.package_repair:
  when: ansible_facts['packages_half_installed'] | default(false)

- name: Install the base packages
  nebula.ha.packages:
    name: "{{ __common_packages }}"
    install_recommends: false
    update_cache: true
    cache_valid_time: "{{ common_apt_cache_valid_time }}"
    remembered: true
