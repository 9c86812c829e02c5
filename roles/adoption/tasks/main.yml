---
# The file is included, so that a run without an adoption does not parse it. Check mode only shows the plan.
- name: Run one stage of the adoption
  module_defaults:
    nebula.ha.adoption:
      directory: "{{ adoption_directory }}"
      database: "{{ 'one_db_name' | nebula.ha.setting }}"
      db_user: "{{ 'one_db_user' | nebula.ha.setting }}"
      db_password: "{{ one_db_password }}"
      virtual_ip: "{{ __adoption_virtual_ip }}"
      address: "{{ __adoption_address }}"
      ports: "{{ [__adoption_port] + 'leader_services' | nebula.ha.of_series | map(attribute='port') | select | list }}"
      frontends: "{{ groups['frontends'] | length }}"
  tags: [always]
  block:
    - name: Include the tasks of the stage
      ansible.builtin.include_tasks: "{{ adoption_stage }}.yml"
      when: adoption_stage == 'save' or not ansible_check_mode
