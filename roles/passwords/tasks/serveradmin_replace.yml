---
# Decided once, so that a host that fails later does not keep the password from the others. A host that is left out would return with
# services that cannot log in, which is acceptable only if they already cannot.
- name: Generate a password for serveradmin
  ansible.builtin.set_fact:
    __passwords_next: "{{ lookup('ansible.builtin.password', '/dev/null', length=48, chars=['ascii_letters', 'digits']) }}"
    __passwords_postponed: "{{ __passwords_left_out | length > 0 and 'rejected' not in __passwords_statuses }}"
  run_once: true
  no_log: true

- name: Report that serveradmin keeps its password
  ansible.builtin.debug:
    msg: "serveradmin keeps its weak password until a run of nebula.ha.site includes {{ __passwords_left_out | join(', ') }}."
  run_once: true
  when: __passwords_postponed

- name: Set serveradmin's password in the zone
  nebula.ha.server_password:
    host: "{{ passwords_address }}"
    port: "{{ passwords_port }}"
    state: stored
    password: "{{ __passwords_next }}"
    wait: "{{ passwords_timeout_s }}"
  any_errors_fatal: true
  when: not __passwords_postponed and inventory_hostname == ansible_play_hosts | select('in', groups['frontends']) | first

# On all hosts at once, because the old password no longer works.
- name: Write serveradmin's password and restart its services
  nebula.ha.server_password:
    state: written
    password: "{{ __passwords_next }}"
  when: not __passwords_postponed
