---
# Called by the role repository.
- name: Check that the patches apply to the new release
  nebula.ha.release_check:
    release: "{{ __repository_release.release }}"
    packages: "{{ __patches_packages | select('in', ansible_facts['packages']) }}"
    table: "{{ __patches_table }}"
    address: "{{ repository_uri }}"
    suite: "{{ repository_suite }}"
    components: "{{ repository_components }}"
    key: "{{ repository_key }}"
    token: "{{ repository_token }}"
    token_for: "{{ __repository_token_for }}"
    proxy: "{{ __one_proxy }}"
    no_proxy: "{{ __one_proxy | nebula.ha.no_proxy }}"
  register: __patches_checked

- name: Show where the new release changes patched code
  ansible.builtin.debug:
    msg: >-
      All patches apply to OpenNebula {{ __repository_release.release }}, but it changes code under these workarounds, and may have fixed
      their defects: {{ __patches_checked.revised | join(', ') }}. Try their features after the update.
  when: __patches_checked.revised | length > 0
