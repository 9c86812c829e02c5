---
# A host that has failed in this run is no longer in the play.
- name: Delete the configured hosts from the record
  nebula.ha.text_files:
    files: "{{ {__absence_record: __absence_outdated | reject('in', ansible_play_hosts) | map('regex_replace', '$', '\n') | join} }}"
  when: __one_complete_run

- name: Show the postponed work
  ansible.builtin.debug:
    msg: "{{ ['Postponed until the next run of nebula.ha.site with all hosts:'] + __absence_postponed }}"
  vars:
    __absence_postponed: "{{ (lookup('ansible.builtin.template', 'postponed.j2') or '').splitlines() | select }}"
  when: __absence_postponed | length > 0
  run_once: true
