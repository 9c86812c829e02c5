---
bugfixes:
  - kvm_node - a new node that is also a front-end could not be monitored, because D-Bus did not know the user of polkit.
