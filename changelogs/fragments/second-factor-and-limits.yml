---
breaking_changes:
  - >-
    API gate - the password of an account with a second factor bypassed that factor in the API, in OneFlow and on the status
    page. These now want a login token from such an account. **Before you run site**, have its owner create one in the web
    interface, under Settings and Security, and use it instead of the password in scripts and the CLI. oneadmin's password
    still works from the cloud's hosts. With a second factor, oneadmin cannot open the status page while the zone is down.
  - >-
    API gate - an account could occupy twice its storage quota by adding disks after its VMs' snapshots. New disks and images,
    restored backups, and what a user gives to another user or group must now fit beside the snapshots. Scheduled disk
    snapshots are not checked. **If you have halved a quota because of that, restore it.** Nothing is deleted.
  - >-
    firewall - any local account of a front-end, web host or load balancer could bypass the API gate. Only root, oneadmin and
    system accounts can now connect to oned, the API gate, OneFlow and memcached, or to any other address on the ports 2633
    and 2634. **For other local accounts, set** ``ONE_XMLRPC=https://VIRTUAL_IP:2633/RPC2``. In a cloud without load
    balancers, they need ``sudo -u oneadmin`` or another computer.
  - >-
    API gate - a tenant who managed a network of the user or group oneadmin could add addresses to it, and so choose where a
    web host opens an SSH or RDP console. **Only the group oneadmin can now add or enlarge such a network's ranges.** To keep
    that right, give the network another owner and group; its VMs then have only VNC consoles.
security_fixes:
  - >-
    API gate - any user of a network could lease the ``ETHER`` address that an imported VM had left, and then use other
    guests' IP addresses. Such a request is now refused, also if all earlier ranges are full. The message names the range
    to remove.
