---
argument_specs:
  main:
    short_description: Keep track of the hosts that a run leaves out
    description:
      - Needs the role preflight, which finds the hosts that are down.
    options:
      absence_stage:
        description: >-
          C(begin) records the absent hosts on the others. C(finish) deletes the hosts from that record that the run
          has configured, and lists the postponed work.
        type: str
        default: begin
        choices:
          - begin
          - finish
