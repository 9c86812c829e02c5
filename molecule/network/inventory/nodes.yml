---
nodes:
  hosts:
    host1:
