---
argument_specs:
  variables:
    short_description: Restart the packaged services of the cloud however they end
    description:
      - Gives each packaged service that a host needs a drop-in with C(Restart=always) and without a start limit.
      - Gives a C(CPUWeight) to the units that must keep time.
    options: {}
