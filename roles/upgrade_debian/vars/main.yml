---
__upgrade_debian_script: /var/lib/nebula-ha-debian/install
__upgrade_debian_command: nebula.ha.upgrade -e upgrade_debian={{ upgrade_debian }}
__upgrade_debian_hosts: "{{ ansible_play_hosts_all | map('extract', hostvars) }}"
__upgrade_debian_ceph_hosts: "{{ 'ceph_hosts' | nebula.ha.staying }}"
__upgrade_debian_is_due: "{{ __upgrade_debian_plan.is_resumed or __upgrade_debian_plan.packages | length > 0 }}"
# The playbook passes packages, reboot, resume for a host that only has to serve again, or return for a host that has replaced a lost one.
__upgrade_debian_turn: ""

# What the upgrade itself causes. If a host has rebooted or was replaced between two runs, Ceph recovers only with its own upgrade.
__upgrade_debian_tolerated: >-
  {{ ['upgrade_unfinished'] + health_tolerated | default([])
  + ([] if __upgrade_debian_turn == 'reboot' else ['ceph_noout']
  + ['ceph_daemon_down', 'ceph_osd_down', 'ceph_degraded', 'ceph_warning'] * __upgrade_debian_resumes) }}
__upgrade_debian_problems: >-
  {{ (__upgrade_debian_status.stdout | from_json).problems | rejectattr('severity', 'eq', 'advice')
  | rejectattr('code', 'in', __upgrade_debian_tolerated) | map(attribute='sentence') | list
  if __upgrade_debian_status.stdout | default('') is match('{')
  else ['nebula-ha status has failed: ' ~ __upgrade_debian_status.stderr | default(__upgrade_debian_status.msg | default(''), true)] }}

__upgrade_debian_warning: >-
  {{ __upgrade_debian_plan.packages | join(', ') }} will be upgraded from Debian {{ __upgrade_debian_plan.step.source }} to
  {{ upgrade_debian }}{{ ', and Ceph to release ' ~ __upgrade_debian_found.ceph_release if __one_own_ceph else '' }}, one host at a time.
  {{ 'apt will remove ' ~ __upgrade_debian_found.removals | join(', ') ~ '. ' if __upgrade_debian_found.removals else '' }}THERE IS NO WAY
  BACK, except to reinstall the hosts and restore a backup.
