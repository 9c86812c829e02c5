---
- name: Install the runtime and delete unused versions
  nebula.ha.runtime:
  tags: [configure]
