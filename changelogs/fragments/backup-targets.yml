---
bugfixes:
  - All playbooks refuse an argument of ``-e`` that Ansible has cut at a space or altered at a backslash, and show the JSON form.
  - backup - errors name the remedy for an SFTP user without a shell, and for an S3 server's certificate or port.
    ``sftp:USER@HOST://PATH`` is accepted.
  - restore - a directory that the guest mounts by NFS is reported as absent from the backup, instead of restored empty.
  - init - the template ``small`` has ``VCPU``, without which ``community.general.one_vm`` fails.
