"""The only table of values that are not compared literally, with reasons. All else must match byte for byte.

A masked value is not skipped: it must still match the pattern given here. RELATIONS preserves the order of two numbers
in one document, so that a lagging follower is not mistaken for one that has caught up.
"""

from __future__ import annotations

import re
from dataclasses import dataclass


@dataclass(frozen=True)
class Mask:
    """A rule for the values at one path of an API response: they must match a pattern, not the recording."""

    method: str
    path: str
    form: str
    reason: str

    def covers(self, method: str, path: str) -> bool:
        return re.fullmatch(self.method, method) is not None and re.fullmatch(self.path, path) is not None


NUMBER, HASH, TEXT = r"-?\d+", "[0-9a-f]{64}", "(?s).*"
RAFT = r"one\.zone\.raftstatus"
CONFIG = r"one\.system\.config"
HOSTS = r"one\.host(pool)?\.(info|monitoring)"
ERROR = r"\w{3} \w{3} [ \d]\d \d\d:\d\d:\d\d \d{4} : Error monitoring Host [\w.-]+ \(\d\): "

MASKS = (
    Mask(RAFT, "RAFT/(TERM|COMMIT|LOG_INDEX|LOG_TERM)", NUMBER, "depend on the zone's history; see RELATIONS"),
    Mask(RAFT, "RAFT/VOTEDFOR", "-1|[0-9]", "depends on which candidate requested the vote first"),
    Mask("one\\.user(pool)?\\.info", ".*/TOKEN_PASSWORD", HASH, "random in every zone"),
    Mask(
        "one\\.userpool\\.info",
        r"USER_POOL/USER\[1\]/PASSWORD",
        HASH,
        "serveradmin's password is random in every zone; oneadmin's is the recorded one, and is compared",
    ),
    Mask("one\\.datastore(pool)?\\.info", ".*/(TOTAL|FREE|USED)_MB", NUMBER, "depends on the test host's disk"),
    Mask(HOSTS, ".*/ERROR", ERROR, "contains a timestamp"),
    Mask(HOSTS, ".*/HOST_SHARE/(TOTAL|MAX)_(CPU|MEM)", NUMBER, "depends on the test host's CPUs and memory"),
    Mask(HOSTS, ".*/DATASTORES/(FREE|MAX|USED)_DISK", NUMBER, "depends on the test host's disk"),
    Mask(HOSTS, ".*/NUMA_NODES/.*", r"[\d:,-]+|NO", "depends on the test host's NUMA topology"),
    Mask(HOSTS, ".*/TEMPLATE/(KVM_.*|MODELNAME)", r"[\w().,@ -]+", "depends on the test host's CPU model"),
    Mask(HOSTS, ".*/TEMPLATE/(CPUSPEED|CGROUPS_VERSION)", NUMBER, "depends on the test host's CPU and kernel"),
    Mask(HOSTS, ".*MONITORING/(TIMESTAMP|CAPACITY/.*|NUMA_NODE/.*)", NUMBER, "changes with every measurement"),
    Mask(CONFIG, ".*/ONE_KEY", HASH, "random in every zone"),
    Mask(CONFIG, ".*/DB/PASSWD", TEXT, "the database password is random in every lab"),
    Mask(CONFIG, ".*/RAFT_[A-Z]+_HOOK/ARGUMENTS", TEXT, "the recorded hooks moved a virtual IP in another network"),
    Mask(CONFIG, ".*/RAFT/[A-Z_]+_TIMEOUT_MS", NUMBER, "timers are staggered to choose the leader"),
)

# Pairs of numbers in a Raft status that may differ from the recording, but must keep their order to each other.
RELATIONS = (("COMMIT", "LOG_INDEX"), ("LOG_TERM", "TERM"))

# Descriptions of the substitutions made before comparing. No value is blanked.
ADDRESSES = "addresses and names of the recorded front-ends are translated to those of the zone under test"
IDENTIFIERS = "recorded IDs, terms and indexes are translated to those that earlier calls returned in this run"
REPEATED = "if the number of cores, huge pages, NUMA nodes or measurements differs, only the first is compared"
# The XML elements of which only the first is compared if their count differs, innermost first.
REPEATED_ELEMENTS = ("CORE", "HUGEPAGE", "NODE", "NUMA_NODE", "MONITORING")
HEADERS = "HTTP headers and durations are not compared: they depend on the date and the test host's speed"
