"""The settings of the scenario `kernel`."""

import os

import pytest

NODE = "node4"
# Runs all of site.yml on the node, with watchdog fencing. Under emulation that is too slow for make test.
WHOLE = bool(os.environ.get("KERNEL_WHOLE"))
# Skips site.yml, for a lab that an earlier run has deployed.
DEPLOYED = bool(os.environ.get("KERNEL_DEPLOYED"))
# The other nodes are containers, which must not use this machine's watchdog.
WATCHDOG_VARIABLES = {
    "vm_failover_mode": "act",
    "vm_failover_watchdog": f"{{{{ inventory_hostname == '{NODE}' or inventory_hostname not in groups['nodes'] }}}}",
}

whole = pytest.mark.skipif(not WHOLE, reason="needs KERNEL_WHOLE=1, as in make test-all")
