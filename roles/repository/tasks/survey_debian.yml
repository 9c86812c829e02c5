---
# Called by the role upgrade_debian.
- name: Let apt simulate the upgrade of Debian
  nebula.ha.debian_survey:
    step: "{{ __upgrade_debian_plan.step }}"
    address: "{{ repository_uri }}"
    suite: "{{ repository_suite }}"
    components: "{{ repository_components }}"
    key: "{{ repository_key }}"
    token: "{{ repository_token }}"
    token_for: "{{ __repository_token_for }}"
    proxy: "{{ __one_proxy }}"
    no_proxy: "{{ __one_proxy | nebula.ha.no_proxy }}"
  register: __repository_debian_survey
