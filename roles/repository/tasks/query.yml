---
# Called by the preflight role, which selects the hosts to run the query and evaluates the results.
- name: Query the releases in the package repository
  nebula.ha.repository_offer:
    address: "{{ repository_uri }}"
    folders: "{{ __repository_directories }}"
    suite: "{{ repository_suite }}"
    components: "{{ repository_components }}"
    key: "{{ repository_key }}"
    token: "{{ repository_token }}"
    token_for: "{{ __repository_token_for }}"
    proxy: "{{ __one_proxy }}"
    no_proxy: "{{ __one_proxy | nebula.ha.no_proxy }}"
  vars:
    __repository_folder: "{folder}"
  register: __repository_offer
  ignore_unreachable: true
  any_errors_fatal: false
