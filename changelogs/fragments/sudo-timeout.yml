---
bugfixes:
  - >-
    all playbooks - a busy host counted as unreachable if sudo took over 12 s to start. The limit is now 60 s. If you have
    your own ``ansible.cfg``, copy ``timeout`` and ``ssh_args`` from ``docs/install.md``.
