---
- name: Install the runtime and delete unused versions
  nebula.ha.runtime:
  register: __runtime_result
  tags: [configure]
