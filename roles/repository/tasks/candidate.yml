---
- name: Read apt's candidate version of OpenNebula
  ansible.builtin.command: apt-cache policy opennebula
  environment:
    LC_ALL: C
  register: __repository_policy
  changed_when: false
  check_mode: false
  # apt has no data yet for a source that was just written.
  when: "'/etc/apt/sources.list.d/opennebula.sources' not in __repository_written.written | default([])"

# The condition also checks apt's cache, because an interrupted run can leave a source that was never fetched. The apt module is not used
# because it would update all sources, which takes most of a minute on small hosts.
- name: Update apt's list of OpenNebula's packages
  ansible.builtin.command:
    argv:
      - apt-get
      - update
      - --option=Dir::Etc::sourcelist=/etc/apt/sources.list.d/opennebula.sources
      - --option=Dir::Etc::sourceparts=-
      - --option=APT::Get::List-Cleanup=false
      - --option=APT::Update::Error-Mode=any
  environment:
    LC_ALL: C
  changed_when: true
  register: __repository_update
  # apt-get does not wait for the lists lock, which apt-daily can hold for minutes on a freshly booted host.
  until: __repository_update is not failed or 'Could not get lock' not in __repository_update.stderr
  retries: 90
  delay: 10
  when: >-
    '/etc/apt/sources.list.d/opennebula.sources' in __repository_written.written | default([])
    or 'Candidate: ' ~ __repository_release.versions not in __repository_policy.stdout

- name: Read apt's candidate version after the update
  ansible.builtin.command: apt-cache policy opennebula
  environment:
    LC_ALL: C
  register: __repository_updated_policy
  changed_when: false
  check_mode: false
  when: __repository_update is not skipped

- name: Require the cloud's release in the repository
  ansible.builtin.assert:
    that:
      - "'Candidate: ' ~ __repository_release.versions in __repository_policy_output"
    quiet: true
    fail_msg: >-
      {{ inventory_hostname }}: {{ repository_uri | regex_replace('//[^/]*@', '//') }}
      has no installable OpenNebula {{ __repository_release.release }}
      ({{ 'only the test double, which a lab can accept with one_allow_standin: true'
      if 'standin' in __repository_policy_output else 'no packages of that release' }}).
      Set one_source and one_version to a repository that has
      it{{ ', and do not skip the tag configure' if 'configure' in ansible_skip_tags else '' }}.
  vars:
    __repository_policy_output: >-
      {{ (__repository_policy if __repository_updated_policy is skipped else __repository_updated_policy).stdout }}
  when:
    - __repository_needed
    # In check mode the source may not have been written, so apt cannot know its packages.
    - not ansible_check_mode

# On front-ends and web hosts, services are started later by the roles that configure them. Hosts that already have OpenNebula are skipped:
# new packages could pull in another release, which must be rolled out one front-end at a time.
- name: Install all packages that a new host needs
  nebula.ha.packages:
    name: "{{ __repository_initial_packages }}"
    install_recommends: false
    policy_rc_d: "{{ 101 if group_names | intersect(['frontends', 'one_web_hosts']) else omit }}"
    remembered: true
  when:
    - repository_installs | bool
    - __repository_is_new_host
    - not ansible_check_mode
