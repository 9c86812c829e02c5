---
breaking_changes:
  - module_utils - renamed classes, functions and constants keep their former names as aliases, but some parameters, attributes and methods
    have new names. Pass arguments by position.
  - module_utils - ``firewall.rules`` and ``ports.claims`` take the port table as their first argument.
removed_features:
  - module_utils - ``bootstrap`` no longer has ``NEW``, ``ANEW`` and ``AGAIN``, and ``cloud.judge`` no longer has ``CODES``,
    ``CONSEQUENCES``, ``DEAD``, ``LOGIN_STEPS`` and ``UNREACHABLE``.
  - module_utils - ``cloud.looks`` no longer has ``CSRF_TOKEN``, ``KNOCK`` and the probes ``addresses``, ``cache``, ``certificate``,
    ``haproxy``, ``hosts``, ``knock``, ``libvirt``, ``login``, ``services``, ``share`` and ``web``. Use those in ``cloud.checks``.
  - module_utils - ``preflight`` no longer has ``limit.TAGS``, ``limit.tag_faults``, ``machines.SYSTEMS``, and ``CLOUD_WIDE``, ``NUMBERS``,
    ``PORT_VARIABLES`` and ``VARIABLES`` in ``inventory``.
  - module_utils - ``cloud.checks.monitoring`` no longer has ``UNDELIVERED``.
  - plugin_utils - remove ``built_modules`` and ``settings.SPECIFICATION``.
