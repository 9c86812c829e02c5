---
- name: Stop a service and measure the outage
  run_once: true
  delegate_to: "{{ __drill_observer }}"
  block:
    - name: Remove the markers of an earlier drill
      ansible.builtin.file:
        path: "{{ __drill_directory }}/{{ item }}"
        state: absent
      loop: [watching, injected]

    - name: Start writing through the virtual IP, or pinging a gateway
      ansible.builtin.command:
        argv: "{{ __drill_command + ['watch'] + ([__health_result.gateways.networks[0].address] if __drill_step == 'gateway' else []) }}"
      async: "{{ drill_timeout_s | int + 120 }}"
      poll: 0
      register: __drill_watch
      changed_when: false

    - name: Wait for the first response
      ansible.builtin.wait_for:
        path: "{{ __drill_directory }}/watching"
        timeout: 60
        msg: >-
          {{ 'The gateway does not answer pings' if __drill_step == 'gateway'
          else 'The API does not accept writes through the virtual IP' }}, so no fault was injected.

    # systemd starts the services again when the unit ends, at the latest after its time limit.
    - name: Stop the services
      ansible.builtin.command:
        argv:
          - systemd-run
          - --unit={{ __drill_fault }}
          - --collect
          - --property=RuntimeMaxSec={{ drill_timeout_s }}
          - --property=TimeoutSec=300
          - --property=ExecStartPre=systemctl stop {{ __drill_units[__drill_step] | join(' ') }}
          - --property=ExecStopPost=systemctl start {{ __drill_units[__drill_step] | join(' ') }}
          - sleep
          - infinity
      changed_when: true
      delegate_to: "{{ __drill_target }}"

    - name: Mark the fault as injected
      ansible.builtin.file:
        path: "{{ __drill_directory }}/injected"
        state: touch
        mode: "0644"

    - name: Wait until the responses are steady
      ansible.builtin.async_status:
        jid: "{{ __drill_watch.ansible_job_id }}"
      register: __drill_watched
      until: __drill_watched is finished
      retries: "{{ drill_timeout_s | int + 120 }}"
      delay: 1
      failed_when: not __drill_watched.stdout | default('')

    - name: Start the services again
      nebula.ha.service:
        stopped: ["{{ __drill_fault }}.service"]
      delegate_to: "{{ __drill_target }}"

    - name: Save the measurement
      ansible.builtin.set_fact:
        __drill_outcome: "{{ __drill_watched.stdout | from_json }}"
