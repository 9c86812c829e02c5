---
bugfixes:
  - Messages name playbooks as they are typed, such as ``nebula.ha.site`` instead of ``site.yml``.
