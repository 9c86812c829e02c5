---
bugfixes:
  - repository - run ``onecfg upgrade`` after an update of OpenNebula, as its upgrade guide requires.
