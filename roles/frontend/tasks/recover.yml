---
# Called by the role recover, on the front-ends that can be reached.
- name: Repair the zone
  module_defaults:
    group/nebula.ha.zone:
      host: "{{ frontend_address }}"
      port: "{{ frontend_port }}"
  block:
    - name: Read all front-ends and compute the plan
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/plan.yml"

    - name: Compare databases that would be replaced
      ansible.builtin.include_tasks: compare.yml
      when: __frontend_plan.compare | length > 0

    - name: Show the reasons for the plan
      ansible.builtin.debug:
        msg: "{{ __frontend_plan.why + __frontend_plan.refuse }}"
      run_once: true
      when: __frontend_plan.why | length + __frontend_plan.refuse | length > 0

    - name: Read each front-end's Raft log position
      nebula.ha.zone_survivor:
        endpoint: "{{ frontend_endpoint }}"
        database: "{{ frontend_db_name }}"
      check_mode: true
      changed_when: false # read-only
      register: __frontend_log
      when:
        - __frontend_plan.lost
        # A reinstalled host has no zone database. It would fail here and drop out before site.yml could add it.
        - __frontend_discovered.member.database.populated

    - name: Resume stalled commits
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/resume_commits.yml"
      when: not __frontend_plan.lost and __frontend_plan.move | length == 0

    - name: Find log records that the database rejects
      nebula.ha.zone_log:
        database: "{{ frontend_db_name }}"
      check_mode: true
      changed_when: ansible_check_mode and __frontend_rejected.records | length > 0
      register: __frontend_rejected
      when:
        - not __frontend_plan.lost
        # Servers that have moved must first get their new addresses from site.yml, which runs next.
        - __frontend_plan.move | length == 0

    - name: Compute the recovery plan
      ansible.builtin.set_fact:
        __frontend_recovery: >-
          {{ __frontend_plan | nebula.ha.zone_recovery(__frontend_logs_by_host, frontend_survivor, frontend_missing, ansible_check_mode) }}
      vars:
        __frontend_log_variable: "{{ '__frontend_log' if __frontend_plan.lost else '__frontend_rejected' }}"
        __frontend_logs_by_host: >-
          {{ frontend_hosts | map('extract', hostvars) | selectattr(__frontend_log_variable, 'defined')
          | items2dict(key_name='inventory_hostname', value_name=__frontend_log_variable) }}
      run_once: true

    - name: Show what the recovery would lose
      ansible.builtin.debug:
        msg: "{{ __frontend_recovery.says }}"
      run_once: true
      when: __frontend_recovery.says | length > 0

    - name: Require recover_survivor
      ansible.builtin.fail:
        msg: "{{ __frontend_recovery.refuse }}"
      when: __frontend_recovery.refuse | length > 0
      run_once: true

    - name: Apply the recovery steps in order
      ansible.builtin.include_tasks: step.yml
      loop: "{{ __frontend_recovery.steps }}"
      loop_control:
        loop_var: step
        label: "{{ step.do }} {{ step.name | default(step.hosts | join(', ')) }}"
