---
# Adds a spare host of molecule/inventory as a web server.
sunstones:
  hosts:
    web1:
