---
__upgrade_ceph_hosts: "{{ 'ceph_hosts' | nebula.ha.staying | select('in', ansible_play_hosts) | list }}"
__upgrade_ceph_states: "{{ __upgrade_ceph_hosts | map('extract', hostvars, '__upgrade_ceph_state') | list }}"
# A blank host, or one whose dpkg was interrupted, gets no response from Ceph.
__upgrade_ceph_connected: "{{ __upgrade_ceph_hosts | map('extract', hostvars) | selectattr('__upgrade_ceph_state.required') | list }}"
__upgrade_ceph_admin: "{{ __upgrade_ceph_connected | map(attribute='inventory_hostname') | first | default('') }}"
__upgrade_ceph_installed: "{{ (__upgrade_ceph_states | map(attribute='installed') | list + [0]) | max }}"
__upgrade_ceph_required: "{{ (__upgrade_ceph_states | map(attribute='required') | list + [0]) | max }}"
__upgrade_ceph_target: "{{ upgrade_ceph_release | default(__upgrade_ceph_installed) | int }}"
