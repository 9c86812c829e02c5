---
# Called by the role repository.
- name: Check what the release would break
  nebula.ha.release_check:
    release: "{{ __repository_release.release }}"
    packages: "{{ __patches_packages | select('in', ansible_facts['packages']) if __patches_installed else __patches_packages }}"
    installed: "{{ __patches_installed }}"
    workarounds_off: "{{ 'one_workarounds_off' | nebula.ha.setting }}"
    enforces_allow_list: "{{ 'one_allow_list' | nebula.ha.setting == 'enforce' }}"
    allow_standin: "{{ repository_allow_standin }}"
    table: "{{ __patches_table }}"
    address: "{{ repository_uri }}"
    suite: "{{ repository_suite }}"
    components: "{{ repository_components }}"
    key: "{{ repository_key }}"
    token: "{{ repository_token }}"
    token_for: "{{ __repository_token_for }}"
    proxy: "{{ __one_proxy }}"
    no_proxy: "{{ __one_proxy | nebula.ha.no_proxy }}"
  vars:
    __patches_installed: "{{ 'opennebula' in ansible_facts['packages'] | difference(ansible_facts['packages_outdated'] | default([])) }}"
  register: __patches_checked

- name: Show the release's other differences
  ansible.builtin.debug:
    msg: "OpenNebula {{ __repository_release.release }} differs from the tested release. {{ __patches_checked.notes | join(' ') }}"
  when: __patches_checked.notes | length > 0

- name: Show where the new release changes patched code
  ansible.builtin.debug:
    msg: >-
      All patches apply to OpenNebula {{ __repository_release.release }}, but it changes code under these workarounds, and may have fixed
      their defects: {{ __patches_checked.revised | join(', ') }}. Try their features after the update.
  when: __patches_checked.revised | length > 0
