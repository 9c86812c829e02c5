"""Settings of the scenario in which an emulated host boots its own kernel, instead of sharing the lab server's."""

import os

NODE = "node4"
# KERNEL_DEPLOYED skips site.yml, for a lab that an earlier run has deployed.
DEPLOYED = bool(os.environ.get("KERNEL_DEPLOYED"))
# The other nodes are containers, which must not use the test host's watchdog.
WATCHDOG_VARIABLES = {
    "vm_failover_mode": "act",
    "vm_failover_watchdog": f"{{{{ inventory_hostname == '{NODE}' or inventory_hostname not in groups['nodes'] }}}}",
}
