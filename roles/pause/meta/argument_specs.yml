---
argument_specs:
  main:
    short_description: Pause or resume VM high availability for the whole cloud
    description:
      - Runs on the front-ends, of which the first reachable one does the work. Needs the role vm_failover.
    options:
      pause_ha:
        description: Whether to pause HA. C(false) resumes it, also after a shutdown.
        type: bool
        default: true
