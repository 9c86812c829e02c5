---
breaking_changes:
  - >-
    API gate - the password of an account with a second factor bypassed that factor in the API, in OneFlow and on the status
    page. These now want a login token from such an account. **Before you run site**, have its owner create one in the web
    interface, under Settings and Security, and use it instead of the password in scripts and the CLI. oneadmin's password
    still works from the cloud's hosts. With a second factor, oneadmin cannot open the status page while the zone is down.
  - >-
    API gate - an account could occupy twice its storage quota by adding disks after its VMs' snapshots. New disks and images
    must now fit beside the snapshots. **If you have halved a quota because of that, restore it.** Nothing is deleted.
security_fixes:
  - >-
    API gate - any user of a network could lease the ``ETHER`` address that an imported VM had left, and then use other
    guests' IP addresses. Such a request is now refused, also if all earlier ranges are full. The message names the range
    to remove.
  - >-
    frontend - an object that outgrew the API gate's limit could stop all writes. The leader's database now drops a write of
    more than 3 MiB. ``site`` adds that limit once no object exceeds 1 MiB, and names those that do.
