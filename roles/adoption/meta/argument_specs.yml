---
argument_specs:
  main:
    short_description: Take over front-ends that this collection did not install
    description:
      - Runs between the other roles of C(nebula.ha.site), on the front-ends that preflight found to have a foreign zone.
    options:
      adoption_stage:
        description: >-
          The stage of the adoption that nebula.ha.site runs. The choices are listed in order.
        type: str
        choices: [save, prepare, handover, finish]
        default: save
      adoption_directory:
        description: The directory in which each front-end saves its database and configuration.
        type: str
        default: /var/backups/nebula-ha
