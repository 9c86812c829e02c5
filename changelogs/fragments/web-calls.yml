---
security_fixes:
  - fireedge - cookies no longer reveal a server token.
  - fireedge - a console connects only to its own VM, and only while the user's session may see that VM (``fireedge_consoles``).
  - fireedge, sunstone - calls tell the API gate the client's address, and typed credentials never count as a server account.
  - sunstone - all calls to oned go to ``sunstone_xmlrpc``, so other zones cannot be selected.
minor_changes:
  - fireedge - requests are faster and need less memory, because they no longer start a process each (``fireedge_workers``).
  - fireedge - sessions are shared with every release that stores them as 7.4.0 does.
  - fireedge - open pages show new states without a reload (``fireedge_updates``). Front-ends get the package ``python3-zmq``.
  - patches - oned checks the tokens of the web interface, OneFlow and OneGate without starting a process (``server_tokens``).
bugfixes:
  - fireedge - VNC consoles work on dedicated web hosts, which have no SSH access to the nodes.
  - fireedge - a request fails at once, instead of hanging, when a proxy answers its API call with an error page.
