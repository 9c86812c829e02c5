---
# Adds a spare host of molecule/inventory as a web server.
web_hosts:
  hosts:
    web1:
