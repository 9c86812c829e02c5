---
- name: Record the hosts that miss this run
  nebula.ha.text_files:
    files: "{{ {__absence_record: __absence_outdated | map('regex_replace', '$', '\n') | join} }}"
  when: __preflight_facts.facts.deployed

# Their firewall would reject the new host's OSDs and VMs, whose I/O would hang. The role ceph_cluster releases them.
- name: Keep the absent hosts' OSDs from starting with an outdated firewall
  nebula.ha.ceph_maintenance:
    name: "{{ item }}"
    state: held
  loop: "{{ __preflight_machines.held | default([]) }}"
  when: inventory_hostname in __absence_monitors[:1]
