---
argument_specs:
  main:
    short_description: Limit the disk space used by OpenNebula's logs
    description:
      - Runs logrotate on /var/log/one every ten minutes. The packages' weekly rules are left in place, and the files that they rotate are
        also compressed and counted.
      - A VM log that grows too large is truncated, and one old copy is kept.
    options:
      logs_packages:
        description: Packages to install.
        type: list
        elements: str
        default:
          - logrotate
      logs_size_mb:
        description: Size in MiB above which a log is rotated.
        type: int
        default: 20
      logs_rotate_count:
        description: Number of compressed old logs to keep for each service.
        type: int
        default: 30
      logs_vm_keep_days:
        description: Days after their last change at which a VM's log and its files in /var/lib/one/vms are deleted. 0 keeps them.
        type: int
        default: 365
