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

# If this oned responds but too few others do, the release cannot be judged yet. Its copy stays until the plan has started them.
- name: Roll back the unfinished update
  when:
    - __frontend_resumed.msg is defined
    - not 0 < __frontend_resumed.answering | default(0) < __frontend_resumed.quorum | default(0)
  block:
    - name: Return to the saved release
      ansible.builtin.import_tasks: steps/parts/roll_back.yml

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
