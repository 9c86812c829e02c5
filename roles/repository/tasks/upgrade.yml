---
# Called by other roles when their services can safely be stopped. The apt pins allow only the cloud's release.
- name: Record that onecfg is due, in case the run is interrupted
  ansible.builtin.copy:
    content: ""
    dest: "{{ __repository_onecfg_marker }}"
    mode: "0644"
  when: __repository_needs_onecfg

- name: Upgrade OpenNebula's packages to the cloud's release
  nebula.ha.packages:
    # In a change of series, download_series.yml has added the migrators and left out the packages that are gone.
    name: "{{ __repository_successors | default(ansible_facts['packages_outdated']) }}"
    state: latest
    only_upgrade: "{{ __repository_successors is undefined }}"
    install_recommends: false
    policy_rc_d: 101
  # The front-ends are upgraded first, during their rolling restart. Without that restart, no host is upgraded.
  when: "'service' not in ansible_skip_tags"

- name: Migrate the configuration
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/onecfg.yml"
  when: __repository_needs_onecfg

# A host in several groups gets here again, after other roles have edited the files. A retry would undo their changes.
- name: Skip onecfg for the rest of this run
  ansible.builtin.set_fact:
    __repository_migrated: true
  when: __repository_needs_onecfg
