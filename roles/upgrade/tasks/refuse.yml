---
# For playbooks that change hosts before any preflight. Those that repair a zone may run unless the upgrade can still replace its database.
- name: Read the record of an upgrade
  nebula.ha.upgrade_state:
  register: __upgrade_state
  failed_when: false # a damaged front-end must remain open to repair
  ignore_unreachable: true
  any_errors_fatal: false

- name: Require that no upgrade is unfinished
  ansible.builtin.fail:
    msg: "Nothing was changed, because an upgrade of OpenNebula is unfinished: run nebula.ha.upgrade, which finishes or undoes it."
  when:
    - __upgrade_record | length > 0
    - not __upgrade_allows_repairs or (__upgrade_record.stopped and __upgrade_record.phase != 'open')

- name: Require that no upgrade of Debian is unfinished
  ansible.builtin.fail:
    msg: >-
      Nothing was changed, because an upgrade of Debian is unfinished: run
      nebula.ha.upgrade -e upgrade_debian={{ __upgrade_state.debian.target }}
  when: __upgrade_state.debian | default({}, true) | length > 0 and not __upgrade_allows_repairs
