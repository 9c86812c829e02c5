---
- name: Patch OpenNebula's drivers and the commands that save templates
  nebula.ha.backup_drivers:
    directory: /usr/lib/one/ruby
    owner: root
    group: root
    corrections:
      nebula_disk_guard.rb: "{{ lookup('ansible.builtin.file', 'nebula_disk_guard.rb', rstrip=false) }}"
      nebula_shell_guard.rb: "{{ lookup('ansible.builtin.file', 'nebula_shell_guard.rb', rstrip=false) }}"
      nebula_saved_templates.rb: "{{ lookup('nebula.ha.template', 'nebula_saved_templates.rb.j2') }}"
    copies:
      - path: /usr/lib/one
        requires: mads/one_tm.rb
        lines:
          - files: [mads/one_tm.rb]
            line: require 'nebula_disk_guard'
            before: ^if __FILE__ ==
            present: "{{ 'disk_guard' | nebula.ha.works_around }}"
      - path: /usr/lib/one
        requires: mads/one_vmm_exec.rb
        lines:
          - files: [mads/one_vmm_exec.rb]
            line: require 'nebula_shell_guard'
            before: ^exec_driver =
            present: "{{ 'shell_guard' | nebula.ha.works_around }}"
      - path: /usr/lib/one
        requires: ruby/opennebula/virtual_machine_ext.rb
        lines:
          - files: [ruby/opennebula/virtual_machine_ext.rb]
            line: require_relative '../nebula_saved_templates'
            present: "{{ __frontend_saves_templates }}"
      - path: /var/lib/one/remotes
        requires: datastore/restic/restore
        lines:
          - files: [datastore/restic/restore]
            line: require 'nebula_saved_templates'
            before: ^one_client =
            present: "{{ __frontend_saves_templates }}"
      - path: /var/lib/one/remotes
        requires: datastore/rsync/restore
        lines:
          - files: [datastore/rsync/restore]
            line: require 'nebula_saved_templates'
            before: ^one_client =
            present: "{{ __frontend_saves_templates }}"
