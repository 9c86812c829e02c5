---
- name: Require that one host is maintained at a time
  ansible.builtin.assert:
    that: ansible_play_batch | length == 1
    quiet: true
    fail_msg: "{{ ansible_play_batch | join(', ') }} would be out of service at the same time: pass maintain_update with -e."

- name: Check the host for updates
  ansible.builtin.include_tasks: updates.yml
  when: maintain_update | bool

# The host's link may be bad, so these checks must not connect to it. Ask __maintain_ceph_peer about Ceph.
- name: Check the other hosts, and handle a bad link
  when: __maintain_needed
  block:
    - name: Find the peers that are down
      ansible.builtin.ping:
      delegate_to: "{{ item }}"
      loop: "{{ __maintain_peers | reject('in', __one_absent) }}"
      register: __maintain_pings
      changed_when: false
      failed_when: false # only the connection counts
      ignore_unreachable: true
      any_errors_fatal: false

    - name: Require enough running peers
      ansible.builtin.fail:
        msg: >-
          Nothing was changed. {{ __maintain_down | join(', ') }} is down, so the cloud cannot do without {{ inventory_hostname }}. First
          bring that host back, or reinstall it and run nebula.ha.site.
      when: __maintain_down | length > 0 and not maintain_done | bool and __maintain_indispensable

    - name: Look for the marker of an unfinished rotation of Ceph's keys
      ansible.builtin.stat:
        path: "{{ __one_rotation_marker }}"
      delegate_to: "{{ __maintain_ceph_peer }}"
      register: __maintain_rotation
      when: __maintain_ceph and secrets_rotation_began is undefined and not maintain_done | bool

    - name: Require that no rotation of Ceph's keys is unfinished
      ansible.builtin.fail:
        msg: >-
          Nothing was changed. VMs that still have Ceph's old key would lose their disks when this host's monitor stops. First finish
          the rotation: nebula.ha.passwords -e passwords_all=true
      when:
        - __maintain_ceph and not maintain_done | bool
        - secrets_rotation_began is defined or __maintain_rotation.stat.exists | default(false)

    - name: Take a host with a bad link out of service
      ansible.builtin.include_tasks: bad_link.yml
      when: maintain_bad_link | bool and not maintain_done | bool

- name: Maintain the host
  when: __maintain_needed and (maintain_done | bool or not maintain_bad_link | bool)
  block:
    - name: Check that the cloud can do without the host
      ansible.builtin.include_tasks: check.yml
      when: not maintain_done | bool

    - name: Take the host out of service, or undo that
      when: not maintain_done | bool
      block:
        - name: Take the host out of service
          ansible.builtin.include_tasks: leave.yml
      rescue:
        - name: Put the host back into service
          ansible.builtin.include_tasks: undo.yml

    - name: Wait for the operator
      ansible.builtin.include_tasks: confirm.yml
      when:
        - not maintain_done | bool
        - not __maintain_reboots
        - not ansible_check_mode

    - name: Finish the maintenance, or report what is left
      when: not ansible_check_mode
      block:
        - name: Update and reboot the host
          ansible.builtin.include_tasks: work.yml
          when:
            - not maintain_done | bool
            - __maintain_reboots

        - name: Return the host to service
          ansible.builtin.include_tasks: return.yml
      rescue:
        - name: Leave the host out of service
          ansible.builtin.include_tasks: abandon.yml

    - name: Migrate the node's VMs back
      ansible.builtin.include_tasks: return_vms.yml
      when: __maintain_node

    - name: Delete the update-in-progress marker
      ansible.builtin.file:
        path: "{{ __maintain_marker }}"
        state: absent
      when: not ansible_check_mode
