---
- name: Write apt's source, key and pins for OpenNebula
  nebula.ha.repository_source:
    source: "{{ lookup('nebula.ha.template', 'opennebula.sources.j2') }}"
    preferences: "{{ lookup('nebula.ha.template', 'opennebula.pref.j2') }}"
    key: "{{ repository_key }}"
    key_text: "{{ __repository_offer.key | default('') }}"
    token: "{{ repository_token }}"
    token_for: "{{ __repository_token_for }}"
    proxy: "{{ __one_proxy }}"
    no_proxy: "{{ __one_proxy | nebula.ha.no_proxy }}"
  register: __repository_written
  tags: [install, configure]
