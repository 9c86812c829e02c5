---
# The restart of a front-end with a new release. A rollback ends the rolling restart.
- name: Download the new release while oned runs
  ansible.builtin.command:
    argv: "{{ ['apt-get', 'install', '--yes', '--download-only', '--no-install-recommends'] + ansible_facts['packages_outdated'] }}"
  environment:
    LC_ALL: C
  changed_when: true
  register: __frontend_download
  until: "'Could not get lock' not in __frontend_download.stderr | default('')"
  retries: 90
  delay: 10

- name: Save the installed release
  nebula.ha.release_rollback:
    state: saved

# A web interface that is broken already is no reason to refuse an update.
- name: Check whether the web interface works before the update
  nebula.ha.web_login:
    address: "{{ __frontend_web.address }}"
    port: "{{ __frontend_web.port }}"
    wait: 15
  register: __frontend_web_before
  failed_when: false # it decides whether the update is judged by the web interface
  when: __frontend_serves_web

# These can take minutes, so the step's own waits are outdated.
- name: Let the front-end finish its operations if it leads
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/steps/parts/idle.yml"

- name: Wait until the zone is healthy before the update
  nebula.ha.zone_health:
    wait: "{{ frontend_health_timeout_s }}"

- name: Update the front-end, or roll it back
  # Otherwise the other front-ends would end the run before the rollback.
  any_errors_fatal: false
  block:
    - name: Restart the front-end with the new release
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/steps/parts/turn.yml"

    - name: Wait until the updated front-end works in the zone
      nebula.ha.zone_health:
        wait: "{{ frontend_health_timeout_s }}"
        missing: "{{ __frontend_other_endpoints }}"

    - name: Check the updated web interface
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/steps/parts/web.yml"
      when: __frontend_web_before.works | default(false)
  rescue:
    - name: Return to the saved release
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/steps/parts/roll_back.yml"

    - name: Report the rollback
      ansible.builtin.fail:
        msg: >-
          The update of {{ inventory_hostname }} was rolled back, and it runs OpenNebula {{ __frontend_restored.packages.opennebula }}
          again. The cause: {{ ansible_failed_result.msg | default('see the error above.') }}
      any_errors_fatal: true

- name: Delete the saved release
  nebula.ha.release_rollback:
    state: absent

- name: Start the services that the packages have stopped
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/steps/parts/other_services.yml"
