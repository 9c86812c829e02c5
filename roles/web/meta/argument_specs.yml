---
argument_specs:
  main:
    short_description: Install the web interface for the cloud's release series
    description:
      - Includes the role C(sunstone) for 6.10 or C(fireedge) for 7.4. Configure it with that role's variables.
    options: {}
