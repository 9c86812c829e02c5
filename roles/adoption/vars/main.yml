---
__adoption_balancers: "{{ 'balancers' | nebula.ha.staying }}"
__adoption_virtual_ip: "{{ 'one_virtual_ip' | nebula.ha.setting if __adoption_balancers else '' }}"
__adoption_address: "{{ 'one_address' | nebula.ha.setting }}"
__adoption_port: "{{ 'one_rpc_port' | nebula.ha.setting }}"

__adoption_web_sockets: "sport = :{{ balancer_redirect_port | default(80) }} or sport = :{{ 'one_web_port' | nebula.ha.setting }}"
__adoption_web_servers: "{{ __adoption_listeners.stdout | default('') | regex_findall('\"(nginx|apache2)\"') }}"

# The hosts that --limit leaves out, although they take part in the handover.
__adoption_excluded: >-
  {{ (groups['frontends'] + __adoption_balancers) | unique | map('extract', hostvars) | rejectattr('__preflight_facts', 'defined')
  | map(attribute='inventory_hostname') }}

# Preflight accepts a different password only if the one in use is weak.
__adoption_rotates_oneadmin: >-
  {{ false in ansible_play_hosts | map('extract', hostvars, ['__preflight_facts', 'facts', 'opennebula', 'oneadmin_password_fits']) }}
