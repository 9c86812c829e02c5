---
# A host that only the controller cannot reach is not down: its ansible_host, user or host key is wrong.
- name: Probe the SSH port of the members that have not responded
  ansible.builtin.wait_for:
    host: "{{ __preflight_facts.facts.members[item] }}"
    port: "{{ ansible_facts['ssh_port'] | default(22, true) }}"
    connect_timeout: 3
    timeout: 3
  loop: "{{ __preflight_silent_members }}"
  register: __preflight_peers
  failed_when: false # preflight_machines evaluates the result
  check_mode: false
