---
# Called by the role monitoring, which runs the same probes continuously.
- name: Publish the options of the host's probes
  ansible.builtin.set_fact:
    health_probe_options: "{{ __health_probes }}"
