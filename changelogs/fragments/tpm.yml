---
minor_changes:
  - kvm_node - installs swtpm and runs it as oneadmin, so that VMs with a virtual TPM start without manual setup.
