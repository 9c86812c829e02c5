---
minor_changes:
  - >-
    API gate - members of the group ``nebula-ha-viewers`` see the whole cloud and the status page, without secrets, and
    change nothing (``docs/tenants.md``).
  - >-
    preflight - warns of each key of a group or user that OpenNebula ignores, such as ``READ_ONLY``.
security_fixes:
  - >-
    API gate - a login token could outlast its expiry. Outside the group oneadmin, **a token with an expiry can no longer
    renew itself, change its account's password or log in to the web interface**. A token that it creates expires before
    it. To renew, run ``oneuser login NAME``, which asks for the password. Change the password in the web interface.
  - >-
    API gate - any user could obtain the zone's encryption key, and with it decrypt each encrypted attribute that the user
    could see, now or earlier. Through FireEdge, any user could also read the credentials in the attributes of hosts and
    clusters. The key cannot be replaced. If untrusted users have accounts, run ``site``, and then **replace** the
    ``CONTEXT/PASSWORD`` of shared VMs and templates, the ``SSH_PRIVATE_KEY`` and ``SSH_PASSPHRASE`` of users whose accounts
    others can see, the credentials in hosts and clusters, and attributes that your own ``*_ENCRYPTED_ATTR`` settings name.
    If the cloud ran 0.8.0 or earlier, also replace the datastores' passwords (``SECURITY.md``). A user who kept the key can
    still decrypt the new values in objects that are shared with that user.
  - >-
    API gate - a user whose right had been revoked kept it on the read port, and in the web interface during an election,
    until each follower had restarted. The leader now serves all users but oneadmin, so **their reads wait for an election**
    as writes do.
  - >-
    API gate - a password with a line break that was stored before 0.10.0 could still forge requests to the authentication
    driver. **Such an account can no longer log in** until an administrator runs ``oneuser passwd`` for it.
  - >-
    fireedge - any user could flush a host, which disables it and moves its VMs. That now needs the group oneadmin.
  - >-
    API gate - a user who may publish marketplace apps could choose the ``SOURCE`` of the image that an administrator made of
    one. Check the ``APPTEMPLATE64`` of users' earlier apps before you export them.
bugfixes:
  - >-
    API gate - a change of oneadmin's password or authentication driver left the zone without a leader, and could lose
    writes. It is now refused. Use ``nebula.ha.passwords``.
  - >-
    API gate - a VM that ran although it was recorded as off, as failed or on another node could be terminated, or lose a
    disk or NIC, and the next VM then shared its persistent image or address. Such requests are now refused, and so are
    ``recover --delete-db`` and the forced removal of an address range for any running VM.
  - >-
    API gate - OpenNebula 7.4.0 reported success for the restore of a backup that is missing, locked or not the user's. That
    is now an error.
