---
argument_specs:
  main:
    short_description: Install the collection's changes to OpenNebula's drivers and libraries
    description:
      - Applies the table in C(vars/main.yml) to a front-end's drivers and to a node's copy of them.
      - A patch that does not apply is an error.
    options: {}
