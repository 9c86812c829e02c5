---
# On first use, because libguestfs depends on about 80 further packages.
- name: Install libguestfs
  nebula.ha.service:
    packages: [python3-guestfs]
  register: __restore_guestfs

- name: List the path
  when:
    - restore_list is truthy or ansible_check_mode
    - not (ansible_check_mode and __restore_guestfs is changed)
  block:
    - name: Read the listing
      ansible.builtin.command:
        argv: "{{ [__restore_command, 'list-files'] + __restore_file_arguments }}"
        expand_argument_vars: false
      register: __restore_listing
      changed_when: false
      check_mode: false

    - name: Show the listing
      ansible.builtin.debug:
        msg: "{{ __restore_listing.stdout_lines }}"

# The login user fetches the file, because with `become`, Ansible would hold all of it in memory.
- name: Fetch the path
  when: restore_file is truthy and not ansible_check_mode
  block:
    - name: Create a private directory on the front-end
      ansible.builtin.tempfile:
        path: /var/tmp
        prefix: nebula-file-
        state: directory
      register: __restore_remote
      vars: {ansible_become: false}

    - name: Read the path from the backup
      ansible.builtin.command:
        argv: "{{ [__restore_command, 'restore-file'] + __restore_file_arguments + [__restore_remote.path ~ '/data'] }}"
        expand_argument_vars: false
      register: __restore_read
      changed_when: true
      # The command also reports an incomplete archive, which is fetched before the play fails.
      failed_when: __restore_read.stdout | default('') is not match('Restored ')

    - name: Give the file to the login user
      ansible.builtin.file:
        path: "{{ __restore_remote.path }}/data"
        owner: "{{ __restore_remote.uid }}"
        follow: false

    # A transfer keeps the mode of an existing file.
    - name: Create a private file on the controller
      ansible.builtin.tempfile:
        path: "{{ __restore_target | dirname }}"
        prefix: "{{ __restore_target | basename }}.partial-"
      register: __restore_local
      delegate_to: localhost
      vars: {ansible_become: false}

    - name: Copy the file to the controller
      ansible.builtin.fetch:
        src: "{{ __restore_remote.path }}/data"
        dest: "{{ __restore_local.path }}"
        flat: true
      vars: {ansible_become: false}

    - name: Rename the complete file
      ansible.builtin.command:
        argv: [mv, "{{ __restore_local.path }}", "{{ __restore_target }}"]
        expand_argument_vars: false
      changed_when: true
      delegate_to: localhost
      vars: {ansible_become: false}

    - name: Show where the file is
      ansible.builtin.debug:
        msg: "{{ __restore_read.stdout }} It is in {{ __restore_target }}"

    - name: Report what the archive lacks
      ansible.builtin.fail:
        msg: "{{ __restore_read.stderr }}"
      when: __restore_read.rc != 0
  always:
    - name: Remove the directory from the front-end
      ansible.builtin.file:
        path: "{{ __restore_remote.path }}"
        state: absent
      when: __restore_remote.path is defined
