---
argument_specs:
  variables:
    short_description: Install the code of the programs on a host
    description:
      - Installs one versioned tree below C(/usr/local/lib/nebula-ha/runtime), and deletes the trees that nothing uses.
    options: {}
