---
- name: Keep oned from starting
  nebula.ha.upgrade_state:
    record: {stopped: true}
    oned: held

- name: Stop oned and the web interface
  nebula.ha.units_stopped:
    names: "{{ __upgrade_units }}"
