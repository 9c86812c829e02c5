---
minor_changes:
  - Filters are registered in one file. Their names and functions stay, but ``plugins.filter.NAME`` has no class ``FilterModule``.
  - kvm_node - the tag ``service`` also writes ``/etc/tmpfiles.d/nebula-node.conf``.
