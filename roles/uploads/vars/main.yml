---
# Each web host stores uploaded files in a subdirectory with its name (role sunstone).
__uploads_directory: /var/tmp/sunstone
__uploads_wanted: >-
  {{ uploads_web_servers | reject('equalto', inventory_hostname) | map('regex_replace', '^', 'nebula-uploads@')
  | map('regex_replace', '$', '.service') | list }}
__uploads_unit:
  wait: false
  at_once: true
  restart: [/etc/systemd/system/nebula-uploads@.service]
