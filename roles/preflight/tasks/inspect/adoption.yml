---
- name: Read the existing cloud
  nebula.ha.cloud_survey:
  register: __preflight_survey
