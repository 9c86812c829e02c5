---
- name: Install common packages
  ansible.builtin.include_tasks:
    file: install.yml
    apply:
      tags: [install]
  # Checking preflight's facts is faster than running apt.
  when: >-
    ansible_facts['packages_half_installed'] | default(false)
    or __common_packages | reject('in', ansible_facts['packages'] | default({})) | length > 0
  tags: [install]

# Uses only the inventory, so a run with --limit writes the same lines as a full run. cloud-init's template is edited too: with
# manage_etc_hosts it regenerates the file at every boot, and no local setting can override user data.
- name: Add the cloud's hosts to /etc/hosts
  ansible.builtin.blockinfile:
    path: "{{ item }}"
    block: "{{ lookup('nebula.ha.template', 'hosts.j2') }}"
    marker: "# {mark} machines of the cloud, written by nebula.ha.common"
    create: true
    owner: root
    group: root
    mode: "0644"
  loop: "{{ ['/etc/hosts', ansible_facts['hosts_template'] | default('')] | select }}"
  tags: [configure]

# After /etc/hosts: sudo resolves the hostname, and would wait for DNS until Ansible times out.
- name: Set hostname and time zone
  ansible.builtin.include_tasks:
    file: identity.yml
    apply:
      tags: [configure]
  when: >-
    common_hostname not in ['', ansible_facts['own_name'] | default('')]
    or common_timezone != ansible_facts['own_timezone'] | default('')
    or __common_other_hosts | map('lower') | intersect(ansible_facts['loopback_names'] | default([])) | length > 0
  tags: [configure]

# Raft's timers depend on the clock, which chrony may step when it starts. It is therefore only reloaded.
- name: Configure time synchronisation and the cloud's CA
  nebula.ha.service:
    files: "{{ __common_ca_files | combine(__common_chrony_files if common_time_sync | bool else {}) }}"
    units: "{{ __common_chrony_units if common_time_sync | bool else {} }}"
    stopped: [nebula-clock-wait]
  tags: "{{ 'configure service' | nebula.ha.step_tags }}"
