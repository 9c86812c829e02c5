---
# OpenNebula's upgrade guide requires this after every update. After a missed one, onecfg refuses to migrate any later release.
- name: Migrate OpenNebula's configuration files
  ansible.builtin.command:
    argv: [/usr/bin/onecfg, upgrade]
    removes: /usr/bin/onecfg
  register: __repository_onecfg
  # A failed migration leaves the files as they were, and must not keep this front-end's oned stopped. The next task reports it.
  failed_when: false
  changed_when: __repository_onecfg_error | length == 0

- name: Report a failed migration
  ansible.builtin.debug:
    msg: >-
      {{ inventory_hostname }}: OpenNebula was updated, but its configuration files were not migrated:
      {{ __repository_onecfg_error }}
  when: __repository_onecfg_error | length > 0

# Runs after a failure too: onecfg migrates the packages' snapshot of the files, so a retry by a later run would undo newer settings.
- name: Record that onecfg has run
  ansible.builtin.file:
    path: "{{ __repository_onecfg_marker }}"
    state: absent
