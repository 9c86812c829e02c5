---
# Adds a spare host of molecule/inventory as a node.
nodes:
  hosts:
    node3:
