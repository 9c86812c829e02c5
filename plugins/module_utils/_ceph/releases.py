# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide the order of a major upgrade, from the releases that Ceph's daemons run. No I/O.

The order is that of the release notes of 18.2. The metadata servers follow doc/cephfs/upgrading.rst of 18.2.7:
standbys come first, so that none of the old release can take over, and CephFS is never without one.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from .state import ClusterState

ORDER = ("mon", "mgr", "osd", "mds")
QUERIES = ("status", "mon dump", "osd dump", "fs dump", *(f"{kind} metadata" for kind in ORDER))
MAX_STEP = 2
# This CRUSH bucket has the flag noout from the beginning of an upgrade to its end. That covers all OSDs, and is
# neither the operator's global flag nor that of a host in maintenance.
UPGRADE_ROOT = "default"
# CEPH_MDSMAP_ALLOW_STANDBY_REPLAY in src/include/ceph_fs.h.
STANDBY_REPLAY = 1 << 5


def parse_major(version: str) -> int:
    """Return the release of a version such as 18.2.7; 0 if it is unknown."""
    major = version.partition(".")[0]
    return int(major) if major.isdecimal() else 0


@dataclass(frozen=True)
class Releases:
    """The releases in a cluster, as numbers such as 18."""

    # min_mon_release, which rises when all monitors are in the quorum with a newer release, and its name.
    monitors: int
    name: str
    # require_osd_release, which the last step of an upgrade raises.
    required: int
    # The release of each daemon that is up, by kind and ID.
    running: Mapping[str, Mapping[str, int]]
    # The metadata servers that hold a rank.
    ranked: tuple[str, ...] = ()
    # The settings that each file system needs for an upgrade, and lacks.
    settings: Mapping[str, tuple[str, ...]] = field(default_factory=dict)

    @classmethod
    def parse(cls, responses: Mapping[str, Any]) -> Releases:
        """Combine the JSON output of the QUERIES. Ceph keeps the metadata of daemons that are down."""
        monitor_map, osd_map = responses["mon dump"], responses["osd dump"]
        systems = [item["mdsmap"] for item in responses["fs dump"]["filesystems"]]
        ranked = [info for system in systems for info in system["info"].values()]
        up = {
            "mon": responses["status"]["quorum_names"],
            "mgr": [item["name"] for item in responses["mgr metadata"]],
            "osd": [str(osd["osd"]) for osd in osd_map["osds"] if osd["up"]],
            "mds": [one["name"] for one in (*ranked, *responses["fs dump"]["standbys"]) if "laggy_since" not in one],
        }
        versions = {
            (kind, str(item.get("name", item.get("id")))): item.get("ceph_version_short", "")
            for kind in ORDER
            for item in responses[f"{kind} metadata"]
        }
        return cls(
            monitor_map["min_mon_release"],
            monitor_map["min_mon_release_name"],
            # The names of the releases follow the alphabet.
            ord(osd_map["require_osd_release"][0]) - ord("a") + 1,
            {kind: {name: parse_major(versions.get((kind, name), "")) for name in up[kind]} for kind in ORDER},
            tuple(info["name"] for info in ranked),
            {
                system["fs_name"]: ("allow_standby_replay false",) * bool(system["flags"] & STANDBY_REPLAY)
                + ("max_mds 1",) * (system["max_mds"] > 1)
                for system in systems
            },
        )

    def list_older(self, kind: str, target: int) -> list[str]:
        """Return the IDs of the daemons that are up with an older release."""
        return [name for name, release in self.running[kind].items() if release < target]

    def describe_older(self, kinds: tuple[str, ...], target: int) -> str:
        """Name what has not reached a release among some kinds of daemons; empty if all have."""
        if names := [f"{kind}.{name}" for kind in kinds for name in self.list_older(kind, target)]:
            return f"{', '.join(names)} must first run Ceph {target}"
        if "mon" in kinds and self.monitors < target:
            return f"all monitors must first be in the quorum with Ceph {target}"
        return ""

    def describe_hold(self, kind: str, name: str, installed: int) -> str:
        """Return why an OSD or a metadata server may not start on the installed release; empty if it may."""
        if kind == "osd":
            return self.describe_older(("mon",), installed)
        # CephFS must not wait for hours. The monitors give no rank to a server that cannot read the file system.
        return self.describe_older(("mon", "osd"), installed) if set(self.running["mds"]) - {name} else ""

    def find_refusals(self, target: int, installed: int) -> list[str]:
        """Return why the cluster cannot go to a release, given the one that a host has installed."""
        newest = max(self.monitors, installed, *(one for kind in ORDER for one in self.running[kind].values()))
        if target < newest:
            return [f"Ceph cannot go back from release {newest} to {target}: use packages of {newest} or later."]
        if target > self.required + MAX_STEP:
            fix = f"first upgrade it to {self.required + MAX_STEP} with one_ceph_repository and `-e upgrade_ceph=true`"
            return [f"Ceph cannot go from release {self.required} to {target} in one step: {fix}."]
        return [
            f"Ceph's upgrade needs a single active metadata server: run `ceph fs set {name} {setting}`, and set it "
            "back afterwards."
            for name, settings in self.settings.items()
            for setting in settings
            if target > self.required
        ]


def describe_unsettled(osd_map: Any, listing: Any) -> str:
    """Describe the placement groups that may lack a replica, given the output of `osd dump` and `pg ls`.

    Statistics lag by seconds, so a group that was clean before an OSD's restart still appears to be.
    """
    if not listing.get("pg_ready", True):
        return "the manager has not heard from all OSDs"
    started = {osd["osd"]: osd["up_from"] for osd in osd_map["osds"]}
    states: dict[str, int] = {}
    for group in listing.get("pg_stats", ()):
        outdated = any(int(group["reported_epoch"]) < started.get(osd, 0) for osd in group["up"])
        state = "stale" if outdated else group["state"]
        states[state] = states.get(state, 0) + 1
    return ClusterState(groups=states).describe_unsafe()
