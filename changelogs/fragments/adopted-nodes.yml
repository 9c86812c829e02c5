---
bugfixes:
  - A node that is registered by address, by FQDN or as ``localhost`` is renamed to its inventory name instead of being registered
    a second time. Health reports a node that is registered twice (``node_duplicate``).
  - The transfer driver of a datastore with images or VMs is no longer switched when shared storage is added.
  - VMs in a datastore that has the driver ``shared`` or ``qcow2`` on a local disk, as with miniONE, are no longer reported as
    protected or restarted on another node.
