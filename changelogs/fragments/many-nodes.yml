---
bugfixes:
  - With more than ten nodes, ``site``, ``remove`` and ``shutdown`` no longer exceed sshd's connection limits on a front-end. All nodes are
    registered in one call, through the new option ``hosts`` of the module ``host``.
