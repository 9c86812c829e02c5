---
# An earlier run ended between saving this front-end's release and confirming the new one.
- name: Wait until the front-end of an unfinished update works in the zone
  nebula.ha.zone_health:
    host: "{{ frontend_address }}"
    port: "{{ frontend_port }}"
    wait: "{{ frontend_health_timeout_s }}"
    missing: "{{ __frontend_other_endpoints }}"
  register: __frontend_resumed
  failed_when: false # the next task acts on it

# Whether it worked before is unknown. If it did not, the repeated update finds that out, and is kept.
- name: Check the web interface of an unfinished update
  when: __frontend_serves_web and __frontend_resumed.msg is not defined
  any_errors_fatal: false
  block:
    - name: Check the updated web interface
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/steps/parts/web.yml"
  rescue:
    - name: Record that the unfinished update has failed
      ansible.builtin.set_fact:
        __frontend_resumed: {msg: "{{ ansible_failed_result.msg }}"}

# If this oned responds but too few others do, the release cannot be judged yet. Its copy stays until the plan has started them.
- name: Roll back the unfinished update
  when:
    - __frontend_resumed.msg is defined
    - not 0 < __frontend_resumed.answering | default(0) < __frontend_resumed.quorum | default(0)
  block:
    - name: Return to the saved release
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/steps/parts/roll_back.yml"

    - name: Repeat the update in this run
      ansible.builtin.set_fact:  # noqa: var-naming[no-role-prefix] - a fact that other roles read
        packages_outdated: >-
          {{ __frontend_restored.packages | dict2items | rejectattr('value', 'match', ansible_facts['one_release'] ~ '-')
          | map(attribute='key') }}
        cacheable: true
      when: groups['frontends'] | intersect(__one_absent) | length == 0

- name: Delete the saved release of the unfinished update
  nebula.ha.release_rollback:
    state: absent
  when: __frontend_resumed.msg is not defined
