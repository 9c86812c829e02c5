---
# Only statfs needs a monitor. It cannot be killed while it waits, so nothing waits for it.
- name: Check that the CephFS client still has its monitor
  ansible.builtin.shell:
    cmd: read -rt {{ passwords_timeout_s | int }} < <(exec stat --file-system /var/lib/one/datastores 2> /dev/null < /dev/null)
    executable: /bin/bash
  register: __passwords_statfs
  changed_when: false
  failed_when: false

- name: Require that the shared storage responds
  ansible.builtin.fail:
    msg: >-
      CephFS hangs or fails on {{ inventory_hostname }}, so no VM can migrate. Its client has probably lost its monitor, and cannot log in
      with the old key. Run `systemctl restart nebula-cephfs` there, which fails any VM's disk that is a file. Then repeat the command.
  when: __passwords_statfs.rc != 0
