---
argument_specs:
  main:
    short_description: Upgrade the hosts to the next release of Debian
    description:
      - Runs on all hosts of the cloud, and reads their state. The playbook runs the other steps.
    options:
      upgrade_debian_foreign_packages:
        description: Packages that may stay installed although they are not Debian's, as shell patterns.
        type: list
        elements: str
        default: []
      upgrade_debian_require_backup:
        description: Whether the cloud's last backup must be less than a day old.
        type: bool
        default: true
      upgrade_debian_settle_s:
        description: Seconds to wait for a healthy cloud before each host.
        type: int
        default: 600
