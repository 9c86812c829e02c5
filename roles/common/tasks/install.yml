---
- name: Finish interrupted package installations
  when: ansible_facts['packages_half_installed'] | default(false)
  environment:
    DEBIAN_FRONTEND: noninteractive
  block:
    # apt refuses to run before this. dpkg exits with 2 while the old process holds the lock, and with 1 for a package whose dependency
    # was not unpacked yet, which the next task installs.
    - name: Configure the unpacked packages
      ansible.builtin.command: dpkg --force-confdef --force-confold --configure --pending
      register: __common_dpkg_configure
      changed_when: true
      failed_when: __common_dpkg_configure.rc not in [0, 1]
      until: __common_dpkg_configure is succeeded
      retries: 30
      delay: 10

    # The apt module's state "fixed" does nothing unless it is given a missing package.
    - name: Install the half-unpacked packages and missing dependencies  # noqa: command-instead-of-module
      ansible.builtin.command: >-
        apt-get install --fix-broken --yes --no-remove --no-install-recommends --option DPkg::Lock::Timeout=300
        --option DPkg::Options::=--force-confdef --option DPkg::Options::=--force-confold
      changed_when: true
      when: __common_dpkg_configure.rc | default(0) == 1

- name: Install the base packages
  nebula.ha.packages:
    name: "{{ __common_packages }}"
    install_recommends: false
    update_cache: true
    cache_valid_time: "{{ common_apt_cache_valid_time }}"
    remembered: true
