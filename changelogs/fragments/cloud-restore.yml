---
minor_changes:
  - >-
    restore - A whole-cloud restore starts VMs by their HA priority, each as soon as it is ready. An image or VM that fails stops no other,
    and the next run continues. The playbook shows progress, and the restore goes on if the connection or the controller is lost.
  - >-
    backup - Images are saved in a new format that holds only their allocated data, and large ones follow the database. Unchanged
    persistent images are not read again. Transfers have no time limit, and end only when they stall.
