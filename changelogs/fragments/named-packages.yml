---
bugfixes:
  - >-
    fireedge, frontend, kvm_node - install ``opennebula-guacd`` and the programs that OpenNebula's drivers call, instead of relying on the
    dependencies of OpenNebula's packages. ``site`` failed with ``Unit file opennebula-guacd.service does not exist``.
