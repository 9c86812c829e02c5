---
minor_changes:
  - "``init`` and the example inventories set ``one_allow_list: enforce`` for a new cloud of OpenNebula 7.4. Where the list only
    records, health reports the advice ``allow_list_recording``, which raises no alert."
  - "``nebula-ha unlisted`` lists the stored objects with values that the allow-list would refuse."
  - fireedge - with the allow-list enforced, the fields that it refuses are disabled for tenants.
security_fixes:
  - api_gate - a request for an image that its user may not use is refused at once, so no VM holds that image. A group's
    administrator can no longer add such an image to another user's template.
  - fireedge - only the user who uploaded a file can make an image of it.
  - fireedge - after five wrong codes of an account's second factor, a web host checks one every five minutes. The audit log
    has each.
  - fireedge - an SSH or RDP console never connects to a host of the cloud.
