---
- name: Require a complete run
  ansible.builtin.fail:
    msg: >-
      The adoption of {{ ansible_play_hosts | join(', ') }} needs all steps on all front-ends and load balancers: run nebula.ha.site
      without --limit, --tags and --skip-tags.
  when: __adoption_excluded | length > 0 or not __one_complete_run
  run_once: true

- name: List the listeners on the load balancer's web ports
  ansible.builtin.command:
    argv: [ss, --no-header, --listening, --tcp, --numeric, --processes, "{{ __adoption_web_sockets }}"]
  register: __adoption_listeners
  changed_when: false
  check_mode: false
  when: inventory_hostname in __adoption_balancers

# one-deploy's option ssl installs one. HAProxy would fail to start in the middle of the adoption.
- name: Refuse a web server on the load balancer's ports
  ansible.builtin.fail:
    msg: >-
      {{ __adoption_web_servers | first }} on {{ inventory_hostname }} listens on a port that the load balancer needs. Run
      'systemctl disable --now {{ __adoption_web_servers | first }}' there, then run nebula.ha.site again. To keep its certificate, set
      one_certificate and one_certificate_key.
  when: __adoption_web_servers | length > 0

- name: Save the database and the configuration
  nebula.ha.adoption:
    state: saved
  register: __adoption_saved

- name: Show the plan of the adoption
  ansible.builtin.debug:
    msg: >-
      {{ ['Adoption of ' ~ ansible_play_hosts | join(', ') ~ '. VMs keep running.',
      'The database and the configuration are saved first, in ' ~ adoption_directory ~ '/adoption-TIME on each of these hosts.']
      + ansible_play_hosts | map('extract', hostvars, ['__adoption_saved', 'plan']) | flatten | unique
      + (["oneadmin's password is replaced with the vault's."] if __adoption_rotates_oneadmin else []) }}
  run_once: true
