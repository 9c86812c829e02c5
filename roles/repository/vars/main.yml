---
# The release that preflight selected. Without preflight, the role tracks the series.
__repository_release: >-
  {{ repository_version | nebula.ha.release_source(ansible_facts['one_release'] | default(''), __repository_offer.offer | default({}),
  ansible_facts['source_release'] | default('')) }}
# The role upgrade_debian passes the new release.
__repository_system_release: >-
  {{ ansible_facts['distribution_version' if ansible_facts['distribution'] == 'Ubuntu' else 'distribution_major_version'] }}
# Whether the Node.js package is needed, for FireEdge.
__repository_node_js: "{{ 'web' | nebula.ha.of_series == 'fireedge' }}"
__repository_folder: "{{ __repository_release.folder }}"
__repository_token_for: "{{ repository_enterprise_url if repository_source == 'upstream' else repository_uri }}"
# Matches a line in apt's sources that refers to this repository.
__repository_source_pattern: "^\\s*(deb|URIs:).*{{ repository_uri | regex_replace('^[a-z]+:/*') | regex_escape }}"
# Whether the host has no OpenNebula packages yet, and whether it needs any from the repository.
__repository_is_new_host: "{{ ' opennebula' not in ' ' ~ ansible_facts['packages'] | default({}) | join(' ') }}"
__repository_needed: >-
  {{ __repository_is_new_host or ansible_facts['packages_outdated'] | default([]) | length > 0 }}
# onecfg manages the files of hosts that have oned's package. preflight_facts looks for the marker.
__repository_needs_onecfg: >-
  {{ 'opennebula' in ansible_facts['packages_outdated'] and 'service' not in ansible_skip_tags and __repository_migrated is not defined }}
__repository_onecfg_marker: /var/lib/nebula-ha-onecfg
# Why `onecfg upgrade` has had no effect, or empty. Without the files of its subscribers' edition, onecfg 7.4.0 exits with status 0.
__repository_onecfg_error: >-
  {{ 'These packages have no `onecfg upgrade`. Apply the changes that the release notes list for /etc/one by hand.'
  if __repository_onecfg_output is search("Command 'upgrade' not found|/usr/bin/onecfg does not exist")
  else __repository_onecfg_output ~ ' Before the next update, run `onecfg status` and `onecfg upgrade` on that host, then nebula.ha.site.'
  if __repository_onecfg.rc | default(0) != 0 else '' }}
__repository_onecfg_output: >-
  {{ (__repository_onecfg.stderr_lines | default([], true) or __repository_onecfg.stdout_lines | default([], true)
  or ['onecfg gave no reason.'])[-3:] | join(' ') }}

# The packages to preinstall for each group. Each role installs any that are missing here.
__repository_packages_by_group:
  frontends: >-
    {{ 'frontend_packages' | nebula.ha.of_series + 'leader_packages' | nebula.ha.of_series
    + ['mariadb-server', 'python3-pymysql', 'haproxy', 'logrotate', 'sshfs'] }}
  one_web_hosts: "{{ 'web_packages' | nebula.ha.of_series + ['haproxy', 'logrotate'] }}"
  nodes: "{{ 'node_packages' | nebula.ha.of_series + 'qemu_packages' | nebula.ha.of_system }}"
__repository_initial_packages: >-
  {{ ('ssh_packages' | nebula.ha.of_series
  + __repository_packages_by_group | dict2items | selectattr('key', 'in', group_names) | map(attribute='value') | flatten
  + (__one_share_packages['one_datastore_fstype' | nebula.ha.setting] | default([]) if 'one_datastore_source' | nebula.ha.setting
  and group_names | intersect(['frontends', 'nodes']) else [])) | unique }}
