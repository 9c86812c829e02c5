---
- name: Wait for long operations while HA is active
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/idle.yml"

# The pause disarms the nodes' watchdogs.
- name: Pause HA
  when: __upgrade_has_ha
  block:
    - name: Check whether the operator has paused HA
      ansible.builtin.command:
        argv: [/usr/local/bin/nebula-vm-failover, pause, --dry-run]
      register: __upgrade_pause
      changed_when: false
      run_once: true

    - name: Record that HA must be resumed
      nebula.ha.upgrade_state:
        record: {resume_ha: true}
      when: "'HA is already' not in __upgrade_pause.stdout"

    - name: Send the request to the HA manager
      ansible.builtin.include_role: {name: nebula.ha.pause, rolespec_validate: false}
      vars:
        pause_ha: true

- name: Wait for the operations that have begun meanwhile
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/idle.yml"

# The API is closed from here to the end of this file.
- name: Stop the zone
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/stop.yml"

# With its own dump, each server returns to its own Raft log and vote, as after a power failure.
- name: Save the database
  nebula.ha.upgrade_database:
    state: saved
  register: __upgrade_saved

# A leader applies a write before it acknowledges it.
- name: Select the database that has all acknowledged writes
  ansible.builtin.set_fact:
    __upgrade_newest: >-
      {{ ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, ['__upgrade_saved', 'applied'])) | max(attribute=1)
      | first }}
  run_once: true

- name: Install the new release on the other front-ends
  ansible.builtin.include_role: {name: nebula.ha.repository, tasks_from: install_series.yml, rolespec_validate: false}
  when: inventory_hostname != __upgrade_follower

# Without its ID, oned would run alone and accept writes.
- name: Keep the server's ID and the VMs' machine type
  nebula.ha.oned_conf:
    files: >-
      {{ [{'path': '/etc/one/oned.conf', 'settings': {'FEDERATION': {'SERVER_ID': __upgrade_state.server_id | int}}}]
      + ([{'path': '/etc/one/vmm_exec/vmm_exec_kvm.conf', 'settings': {'OS': {'MACHINE': __upgrade_plan.machine}}}]
      if __upgrade_plan.machine else []) }}

# The guards must be in place before the first request.
- name: Patch and configure the new release
  ansible.builtin.include_role: {name: nebula.ha.frontend, tasks_from: configure.yml, rolespec_validate: false}

- name: Migrate the most recent database
  when: inventory_hostname == __upgrade_newest
  block:
    - name: Migrate the database
      nebula.ha.upgrade_database:
        state: migrated
        repair: "{{ hostvars[__upgrade_follower].__upgrade_rehearsal.findings | length > 0 }}"

    # Rebuilt tables have lost them.
    - name: Add the collection's indexes
      ansible.builtin.include_role: {name: nebula.ha.frontend, tasks_from: schema.yml, rolespec_validate: false}

    # A migrator may create some.
    - name: Read the migrated credentials
      nebula.ha.zone_credentials:
      register: __upgrade_credentials
      no_log: true

# Also onto their source, where onedb has created them as root.
- name: Copy the migrated credentials
  nebula.ha.zone_credentials:
    files: "{{ hostvars[__upgrade_newest].__upgrade_credentials.files }}"
  no_log: true

- name: Copy the migrated database
  nebula.ha.database_clone:
    source: "{{ __upgrade_newest | nebula.ha.host_address(hostvars) }}"
    database: "{{ __upgrade_database }}"
    timeout: "{{ frontend_db_copy_timeout_s | default(omit) }}"
    force: true
  when: inventory_hostname != __upgrade_newest

# Only a leader accepts writes, schedules, monitors, and has the HA manager, OneFlow, OneGate and backups. The rules outlast a reboot.
- name: Keep the servers from electing a leader
  ansible.builtin.include_role: {name: nebula.ha.nft_table, rolespec_validate: false}
  vars:
    nft_table_name: upgrade
    nft_table_description: Keep the upgraded oned from getting a leader
    nft_table_rules: "{{ lookup('nebula.ha.template', 'isolation.nft.j2') }}"
    nft_table_before: [opennebula.service]

- name: Allow oned to start
  nebula.ha.upgrade_state:
    oned: isolated

- name: Start the new oned
  nebula.ha.unit_started:
    name: opennebula
    wait: "{{ upgrade_wait_s }}"
    fail_on_crash_loop: true

- name: Check that the new oned serves the cloud's objects
  nebula.ha.upgrade_trial:
    timeout: 60
    wait: "{{ upgrade_wait_s }}"

- name: Record that the API is about to open
  nebula.ha.upgrade_state:
    record: {phase: opening, applied: "{{ hostvars[__upgrade_newest].__upgrade_saved.applied }}"}

- name: Open the API
  nebula.ha.upgrade_state:
    oned: free
