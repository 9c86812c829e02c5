---
# This precedes the packages' installation. A running service needs no restart for these settings.
- name: Restart packaged services however they end, and set CPU weights
  nebula.ha.service:
    files: "{{ __restart_policy_files }}"
    units: "{{ {'nebula-restart-reset.timer': {}} if __restart_policy_reset else {} }}"
  tags: [configure]
