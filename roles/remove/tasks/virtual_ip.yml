---
# Stop keepalived before the other load balancer drops this peer. Otherwise both would hold the virtual IP.
- name: Stop and disable keepalived
  ansible.builtin.systemd_service:
    name: keepalived
    state: stopped
    enabled: false
  when: not ansible_check_mode
