---
- name: Shut down the hosts of one stage
  when: __shutdown_stage == __shutdown_current and __shutdown_ping.ping is defined
  ignore_unreachable: true
  block:
    # The timer lets the task return before sshd stops.
    - name: Power off the {{ __shutdown_current }}
      ansible.builtin.command:
        argv: [systemd-run, --on-active=2, --timer-property=AccuracySec=100ms, systemctl, poweroff]
      changed_when: true

    # From a front-end, because the controller may reach the hosts through a jump host.
    - name: Wait for the shutdown of the {{ __shutdown_current }}
      ansible.builtin.wait_for:
        host: "{{ inventory_hostname | nebula.ha.host_address(hostvars) }}"
        port: 22
        state: stopped
        connect_timeout: 2
        timeout: "{{ shutdown_host_timeout_s }}"
      delegate_to: "{{ __shutdown_frontends | last | default(inventory_hostname) }}"
      throttle: 5 # below sshd's MaxStartups and MaxSessions
      when: __shutdown_current in ['nodes', 'other hosts'] and __shutdown_frontends | length > 0 and not ansible_check_mode
  rescue:
    - name: Report a host that has not powered off
      ansible.builtin.debug:
        msg: "{{ inventory_hostname }} may still be running: {{ ansible_failed_result.stderr | default(ansible_failed_result.msg) }}"
