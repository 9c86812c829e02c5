"""Kill playbook runs midway: the controller process, and all processes that it started on the hosts."""
