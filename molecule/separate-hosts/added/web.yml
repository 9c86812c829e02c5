---
# Adds a spare host of molecule/inventory as a web server.
one_web_hosts:
  hosts:
    web1:
