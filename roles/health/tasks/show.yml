---
- name: Show the health report
  ansible.builtin.debug:
    msg: "{{ __health_lines[health_format] }}"
  when: not (__health_quiet | default(false) and __health_result.healthy)  # set by a caller that has shown a report before
  run_once: true
  vars:
    # Preflight has read these facts before the run's changes.
    __health_new_release: >-
      {{ not ansible_check_mode and groups['nodes'] | default([]) | length > 0 and
      (false in groups['frontends'] | map('extract', hostvars) | map(attribute='__preflight_facts.facts.opennebula.ours', default=true)
      or 'opennebula' in groups['frontends'] | map('extract', hostvars) | map(attribute='ansible_facts.packages_outdated', default=[])
      | flatten) }}
    __health_lines:
      json: "{{ __health_result | nebula.ha.cloud_report('.json') }}"
      table: >-
        {{ ['There is no zone yet: the first run creates it.' if __health_result.bare
        else 'The cloud is not adopted yet: a run without --check adopts it.'] if __health_undeployed
        else __health_result | nebula.ha.health_table
        + __health_result | nebula.ha.next_steps(inventory_dir, 'one_certificate' | nebula.ha.setting,
        {} if health_failures else 'one_templates' | nebula.ha.setting, acme='one_acme_directory' | nebula.ha.setting,
        new_release=__health_new_release)
        + groups['frontends'] | map('extract', hostvars) | selectattr('__backup_warning.msg', 'defined')
        | map(attribute='__backup_warning.msg') | list
        + (['', 'This run is incomplete: it has failed on ' ~ __health_failed_hosts | join(', ') ~ '.'] if __health_failed_hosts else []) }}
    __health_failed_hosts: "{{ ansible_play_hosts_all | reject('in', ansible_play_hosts + __one_absent) }}"

# Fail, so that the playbook's exit status reflects the cloud's health.
- name: Check that the cloud is healthy
  ansible.builtin.fail:
    msg: "{{ __health_result.sentence }}"
  when:
    - health_failures | length == 0 # a later task reports them, after the report
    - not __health_result.healthy
    - not __health_undeployed
    - not __health_only_absence
    - not __health_only_tolerated
  run_once: true
  vars:
    nebula_explained: true
