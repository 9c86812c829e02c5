---
argument_specs:
  main:
    short_description: Recover a zone that has lost quorum from one front-end
    description:
      - Used by nebula.ha.recover, which shows the plan first and runs nebula.ha.site afterwards.
    options:
      recover_survivor:
        description: The front-end from which to recover the zone.
        type: str
        default: ""
