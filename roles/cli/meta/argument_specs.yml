---
argument_specs:
  variables:
    short_description: Install the command nebula-ha
    description:
      - Installs nebula-ha on the front-ends, and on every host a socket that answers it.
    options: {}
