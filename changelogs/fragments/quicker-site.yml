---
minor_changes:
  - site - a run without changes makes fewer module calls, and needs less CPU time on the controller.
  - kvm_node - the tag ``service`` also writes ``/etc/tmpfiles.d/nebula-node.conf``.
