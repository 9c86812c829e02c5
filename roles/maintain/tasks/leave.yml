---
- name: Silence the host's alerts while it leaves service
  nebula.ha.alert_silence:
    servers: "{{ __maintain_alertmanagers }}"
    host: "{{ inventory_hostname }}"
    duration: "{{ __maintain_short_silence.duration }}"
  delegate_to: "{{ __maintain_peer.name }}"
  when: __maintain_monitored and not ansible_check_mode

- name: Record the start of the maintenance
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/record.yml"
  vars: {__maintain_record_state: present}

- name: Evacuate the node
  ansible.builtin.include_tasks: evacuate.yml
  when: __maintain_node

- name: Wait for the operations that a leader change would interrupt
  nebula.ha.leader_operations:
    host: "{{ __maintain_endpoint | ansible.builtin.urlsplit('hostname') }}"
    port: "{{ __maintain_endpoint | ansible.builtin.urlsplit('port') }}"
    wait: "{{ maintain_operation_wait_s }}"
    setting: maintain_operation_wait_s
    report_s: "{{ __maintain_report_s }}"
    silence: "{{ __maintain_short_silence if __maintain_monitored else {} }}"
  when: __maintain_endpoint | length > 0

- name: Silence the host's alerts for the maintenance
  nebula.ha.alert_silence:
    servers: "{{ __maintain_alertmanagers }}"
    host: "{{ inventory_hostname }}"
    duration: "{{ maintain_silence_s }}"
  delegate_to: "{{ __maintain_peer.name }}"
  when: __maintain_monitored and not ansible_check_mode

# The waits may have taken hours, so the host, the quorum and Ceph are checked again. Unlike other tasks, this one fails for an
# unreachable host, so that the rescue runs.
- name: Check that the host is still reachable
  ansible.builtin.wait_for_connection:
    timeout: "{{ [maintain_wait_s | int, 60] | max }}"
  when: __maintain_connects

- name: Check that the zone still has a quorum without the host
  nebula.ha.zone_health:
    host: "{{ __maintain_address }}"
    port: "{{ __maintain_port }}"
    wait: "{{ maintain_wait_s }}"
    stopping: "{{ __maintain_endpoint }}"
    missing: "{{ __maintain_missing + [__maintain_endpoint] * __maintain_resumes }}"
  delegate_to: "{{ __maintain_peer.name }}"
  when: __maintain_endpoint | length > 0 and not ansible_check_mode

- name: Stop Ceph from rebalancing the host's data
  nebula.ha.ceph_maintenance:
    name: "{{ inventory_hostname }}"
    state: entered
    wait: "{{ maintain_wait_s }}"
  register: __maintain_noout
  when: __maintain_ceph

- name: Wait for operations that began during these checks
  nebula.ha.leader_operations:
    host: "{{ __maintain_endpoint | ansible.builtin.urlsplit('hostname') }}"
    port: "{{ __maintain_endpoint | ansible.builtin.urlsplit('port') }}"
    wait: "{{ maintain_operation_wait_s }}"
    setting: maintain_operation_wait_s
    report_s: "{{ __maintain_report_s }}"
  register: __maintain_late_operations
  when: __maintain_endpoint | length > 0 and not ansible_check_mode

- name: Repeat the checks after that wait
  ansible.builtin.include_tasks: redundancy.yml
  when: __maintain_late_operations.waited | default(false)

- name: Stop the services that fail over to other hosts
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    state: stopped
  loop: "{{ __maintain_units }}"
  register: __maintain_stopped

- name: Wait until the other front-ends have a leader
  nebula.ha.zone_health:
    host: "{{ __maintain_address }}"
    port: "{{ __maintain_port }}"
    wait: "{{ maintain_wait_s }}"
    until: leader
  delegate_to: "{{ __maintain_peer.name }}"
  when: __maintain_endpoint | length > 0 and not ansible_check_mode
