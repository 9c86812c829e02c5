---
argument_specs:
  main:
    short_description: Keep track of the hosts that a run leaves out
    description:
      - Needs the role preflight, which finds the hosts that are down.
    options:
      absence_stage:
        description: >-
          C(begin) records the absent hosts, and C(finish) lists the postponed work.
        type: str
        default: begin
        choices:
          - begin
          - finish
