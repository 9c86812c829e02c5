---
security_fixes:
  - API gate - a user can no longer add arguments to a VM's live migration, or change the VLANs of a network template.
  - >-
    API gate - a user needs the right to use the app that an image is copied from, the image and the marketplace of a new app,
    the network of a new rule, the datastore of a scheduled backup,
    and the security groups of a network, of ``NIC_DEFAULT`` and of a NIC in the mode ``auto``.
    A router's NIC cannot be a dummy.
  - API gate - with the allow-list enforced, a user's NIC needs a network, because no filter covers one without.
  - fireedge - with the allow-list enforced, an SSH or RDP console connects only to addresses of the administrators' networks.
