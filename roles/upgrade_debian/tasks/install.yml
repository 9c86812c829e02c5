---
# Called by the role maintain, while the host is out of service.
- name: Pin the NICs' names, and point apt at the new release
  nebula.ha.debian_upgrade:
    phase: installing
    step: "{{ __upgrade_debian_plan.step }}"
  register: __upgrade_debian_state

- name: Point apt at OpenNebula's build for the new release
  ansible.builtin.include_role: {name: nebula.ha.repository, tasks_from: source.yml, rolespec_validate: false}
  vars:
    __repository_system_release: "{{ __upgrade_debian_plan.step.target }}"
  when: __upgrade_debian_state.opennebula | length > 0

- name: Write the script that installs the packages
  nebula.ha.text_files:
    files: "{{ {__upgrade_debian_script: lookup('ansible.builtin.file', 'install', rstrip=false)} }}"

- name: Keep the packages from starting services
  nebula.ha.service_policy:
    state: present

# A module would lose its Python.
- name: Install the packages of Debian {{ upgrade_debian }}
  ansible.builtin.raw: sh {{ __upgrade_debian_script }} run
  register: __upgrade_debian_installed
  changed_when: true
  failed_when: false # the next task explains it
  ignore_unreachable: true
  any_errors_fatal: false

# Ansible runs no rescue for an unreachable host.
- name: Require that the installation has finished
  ansible.builtin.fail:
    msg: >-
      {{ 'The connection to ' ~ inventory_hostname ~ ' was lost. If the host is up, the installation goes on.'
      if __upgrade_debian_installed is unreachable
      else 'The installation has failed on ' ~ inventory_hostname ~ ': ' ~ __upgrade_debian_installed.stdout | trim }}
  when: __upgrade_debian_installed is unreachable or __upgrade_debian_installed.rc != 0

- name: Let packages start services again
  nebula.ha.service_policy:
    state: absent

- name: Read the host's new release
  ansible.builtin.include_role: {name: nebula.ha.preflight, tasks_from: facts.yml, rolespec_validate: false}

- name: Require the new release
  ansible.builtin.fail:
    msg: "apt has left {{ inventory_hostname }} on Debian {{ ansible_facts['distribution_version'] }}: check its sources and pins."
  when: ansible_facts['distribution_major_version'] != __upgrade_debian_plan.step.target

# The host needs these to serve. site applies the rest when all hosts have the packages.
- name: Patch OpenNebula's new files
  ansible.builtin.include_role: {name: nebula.ha.patches, rolespec_validate: false}
  when: __upgrade_debian_state.opennebula | length > 0

- name: Adapt the node to the new libvirt and QEMU
  ansible.builtin.include_role: {name: nebula.ha.kvm_node, tasks_from: upgrade_adapt.yml, rolespec_validate: false}
  when: "'nodes' in group_names"

- name: Start the services on the new release, because the host does not reboot yet
  ansible.builtin.command:
    cmd: sh {{ __upgrade_debian_script }} restart
  changed_when: true
  when: __maintain_keeps_ceph
