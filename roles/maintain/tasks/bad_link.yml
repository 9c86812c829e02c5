---
# The host's daemons slow the whole cloud, so they stop before its VMs migrate, and no failure starts them again. A task on the host may
# take a minute, so the first is the one that stops Ceph. A relay keeps forwarding, and is not refused.

# The link itself makes the zone unhealthy, so only the others' quorum counts.
- name: Wait until the zone has a quorum without the host
  nebula.ha.zone_health: &quorum
    host: "{{ __maintain_address }}"
    port: "{{ __maintain_port }}"
    wait: "{{ maintain_wait_s }}"
    until: leader
    stopping: "{{ __maintain_endpoint }}"
  delegate_to: "{{ __maintain_peer.name }}"
  when: __maintain_endpoint | length > 0

# A monitor behind the link causes elections, in which the command that sets the flag may fail.
- name: Stop Ceph from rebalancing the host's data, once it can do without the host
  nebula.ha.ceph_maintenance:
    name: "{{ inventory_hostname }}"
    state: entered
    wait: "{{ maintain_wait_s }}"
  delegate_to: "{{ __maintain_ceph_peer }}"
  register: __maintain_noout
  until: __maintain_noout is not failed or __maintain_noout.msg is match('Timed out')
  retries: 3
  when: __maintain_ceph

- name: Take the host out of service, or report what is left
  vars:
    ansible_ssh_retries: 5
    ansible_ssh_timeout: 60
  block:
    - name: Stop Ceph's daemons
      ansible.builtin.include_tasks: stop_units.yml
      vars:
        __maintain_stop:
          # systemctl does not wait for the parts of a target.
          names: [ceph.target, ceph-osd@*.service, ceph-mon@*.service, ceph-mgr@*.service, ceph-mds@*.service]
      when: __maintain_ceph

    - name: Silence the host's alerts while it leaves service
      nebula.ha.alert_silence:
        servers: "{{ __maintain_alertmanagers }}"
        host: "{{ inventory_hostname }}"
        duration: "{{ __maintain_short_silence.duration }}"
      delegate_to: "{{ __maintain_peer.name }}"
      when: __maintain_monitored

    - name: Check that the gateways can do without the host
      ansible.builtin.include_tasks: gateways.yml
      when: "'nebula-gateway' in __maintain_units"

    - name: Leave the virtual IP, the gateways and the web interface to other hosts
      ansible.builtin.include_tasks: stop_units.yml
      vars:
        __maintain_stop:
          names: "{{ __maintain_edge }}"
      when: __maintain_edge | length > 0

    - name: Take the front-end out of the zone
      when: __maintain_endpoint | length > 0
      block:
        - name: Wait for the operations that a leader change would interrupt
          nebula.ha.leader_operations:
            host: "{{ __maintain_endpoint | ansible.builtin.urlsplit('hostname') }}"
            port: "{{ __maintain_endpoint | ansible.builtin.urlsplit('port') }}"
            wait: "{{ maintain_operation_wait_s }}"
            setting: maintain_operation_wait_s
            report_s: "{{ __maintain_report_s }}"
            silence: "{{ __maintain_short_silence if __maintain_monitored else {} }}"

        - name: Check that the zone still has a quorum without the host
          nebula.ha.zone_health: *quorum
          delegate_to: "{{ __maintain_peer.name }}"

        # During a graceful stop, a leader would apply its uncommitted records on the next leader's heartbeat.
        - name: Kill oned
          ansible.builtin.include_tasks: stop_units.yml
          vars:
            __maintain_stop: {names: [opennebula.service], kill: true}

        - name: Wait until the other front-ends have a leader
          nebula.ha.zone_health: *quorum
          delegate_to: "{{ __maintain_peer.name }}"

    # The zone may commit slowly until the host has left it.
    - name: Record the start of the maintenance
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/record.yml"
      vars: {__maintain_record_state: present}

    - name: Migrate the VMs that can leave the node
      ansible.builtin.include_tasks: evacuate.yml
      when: __maintain_node

    - name: Require that all VMs have left
      ansible.builtin.fail:
        msg: >-
          The services of {{ inventory_hostname }} are stopped, but VMs still run there:
          {{ __maintain_evacuation.stays.items() | map('join', ' ') | join('; ') }}.
          Power them off (onevm poweroff), and start them on another node.
      when: __maintain_evacuation.stays | default({}) | length > 0 and not ansible_check_mode

    - name: Silence the host's alerts for the maintenance
      nebula.ha.alert_silence:
        servers: "{{ __maintain_alertmanagers }}"
        host: "{{ inventory_hostname }}"
        duration: "{{ maintain_silence_s }}"
      delegate_to: "{{ __maintain_peer.name }}"
      when: __maintain_monitored

    - name: Show how the host returns
      ansible.builtin.debug:
        msg: "{{ inventory_hostname }} is out of service.{{ __maintain_relay_warning }} After the repair, run: {{ __maintain_finish }}"
      when: not ansible_check_mode
  rescue:
    - name: End the host's alert silence
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/unsilence.yml"

    - name: Report the failure and the state of the host
      ansible.builtin.fail:
        msg: >-
          {{ __maintain_cause }}
          {{ 'Nothing was changed.' if ansible_check_mode
          else 'WARNING: ' ~ inventory_hostname ~ ' IS PARTLY OUT OF SERVICE: what has stopped stays stopped'
          ~ (', and a disabled node is not fenced.' if __maintain_node else '.') ~ __maintain_relay_warning
          ~ ' Repeat the command to finish, or return the host with: ' ~ __maintain_finish }}
