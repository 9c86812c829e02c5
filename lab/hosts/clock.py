"""Slow down the clocks of emulated hosts (`lab_time_dilation`).

Emulated front-ends miss Raft's heartbeats and spend all CPU time on polling. With a slow clock they appear faster to
their own software, which can then keep its default timers.
"""

from __future__ import annotations

import re
from datetime import UTC, datetime

# The slow clocks start ahead of the lab server's. Hosts that are behind reject new apt signatures as not yet valid.
LEAD_S = 6 * 3600


def kernel_options(factor: int, cpuinfo: str) -> str:
    """Overstate the TSC's frequency, and disable the timers with which the kernel would correct it."""
    # An emulated host reads the lab server's TSC. BogoMIPS is twice its frequency in MHz, at any CPU speed.
    bogomips = re.findall(r"^bogomips\s*: (\S+)", cpuinfo, re.MULTILINE)[0]
    return f"tsc_early_khz={round(float(bogomips) * 500 * factor)} tsc=reliable nohpet pmtmr=0"


def rtc_base(factor: int, created: float, now: float) -> str:
    """Return the time of the running hosts, for the RTC of a host that is powered on."""
    return f"{datetime.fromtimestamp(created + LEAD_S + (now - created) / factor, UTC):%Y-%m-%dT%H:%M:%S}"
