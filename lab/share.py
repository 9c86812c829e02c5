"""The shared storage for front-ends and nodes: a GlusterFS volume with a replica on each share server.

It simulates the storage that a site has before it runs the collection, so it is not a role.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from xml.etree import ElementTree

from lab.hosts import access, machines
from lab.hosts.plan import SHARE, Host, Lab, LabError
from lab.hosts.run import run, succeeds, wait_for

VOLUME = "one"
BRICK = "/srv/disk/one"
OPTIONS = {
    "network.ping-timeout": "5",  # how long writes stall when a server hangs
    # Release a dead client's locks sooner than the default 42 s, because its VMs cannot start elsewhere until then.
    "server.tcp-user-timeout": "8",
    "server.keepalive-time": "3",
    "server.keepalive-interval": "1",
    "server.keepalive-count": "5",
    # With write-behind, a VM can lose a synced write if its node is partitioned for seconds (GlusterFS 10.3).
    "performance.write-behind": "off",
    "storage.owner-uid": "9869",  # oneadmin's ID on every OpenNebula host
    "storage.owner-gid": "9869",
}
# A GlusterFS volume with two replicas could not resolve a split brain.
REPLICAS = (1, 3)
SECONDS = 60.0


def provide(lab: Lab, inventory: Path) -> str:
    """Create and start the GlusterFS servers, wait until all serve the volume, and return a short summary."""
    servers = lab.of(SHARE)
    if len(servers) not in REPLICAS:
        raise LabError(f"{SHARE} has {len(servers)} hosts: use one or three, each of which stores a replica.")
    machines.create(lab, inventory, servers)
    if not served(lab, servers):
        make(lab, servers)
    return f"{servers[0].address}:/{VOLUME}, with replicas on {', '.join(server.name for server in servers)}"


def make(lab: Lab, servers: Sequence[Host]) -> None:
    """Create and start the GlusterFS volume on running servers, idempotently. Its options are set before it starts."""
    first = servers[0]
    for server in servers:
        wait_for(
            lambda server=server: succeeds(gluster(lab, server, "pool", "list")),  # type: ignore[misc]
            SECONDS,
            f"glusterd on {server.name} to respond",
            "see `journalctl --unit glusterd` there",
        )
    join(lab, first, servers[1:])
    if VOLUME not in run_gluster(lab, first, "volume", "list").split():
        bricks = [f"{server.address}:{BRICK}" for server in servers]
        copies = ["replica", str(len(bricks))] if len(bricks) > 1 else []
        run_gluster(lab, first, "volume", "create", VOLUME, *copies, *bricks)
    info = run_gluster(lab, first, "volume", "info", VOLUME, "--xml")
    if wanted := missing(info, OPTIONS):
        run_gluster(lab, first, "volume", "set", VOLUME, *(word for pair in wanted.items() for word in pair))
    if not started(info):
        run_gluster(lab, first, "volume", "start", VOLUME)
    wait_for(
        lambda: served(lab, servers),
        SECONDS,
        f"the volume {VOLUME} to be served by {', '.join(server.name for server in servers)}",
        f"see `gluster volume status {VOLUME}` on {first.name}",
    )


def served(lab: Lab, servers: Sequence[Host]) -> bool:
    """Return whether all bricks of the volume are online."""
    try:
        return not offline(run_gluster(lab, servers[0], "volume", "status", VOLUME, "--xml"), servers)
    except LabError:  # glusterd is not up yet, or the volume does not exist
        return False


def gluster(lab: Lab, host: Host, *words: str) -> list[str]:
    return access.ssh(lab, host, "sudo", "gluster", "--mode=script", *words)


def run_gluster(lab: Lab, host: Host, *words: str) -> str:
    return run(gluster(lab, host, *words))


def join(lab: Lab, first: Host, others: Sequence[Host]) -> None:
    """Join all servers into one pool, and wait until all are connected, as creating a volume requires."""
    pool = run_gluster(lab, first, "peer", "status", "--xml")
    for other in others:
        if str(other.address) not in peers(pool):
            run_gluster(lab, first, "peer", "probe", str(other.address))
    for server in (first, *others):
        wait_for(
            lambda server=server: len(peers(run_gluster(lab, server, "peer", "status", "--xml"))) == len(others),  # type: ignore[misc]
            SECONDS,
            f"{server.name} to connect to all other GlusterFS servers",
            "see `gluster peer status` there",
        )


def peers(status: str) -> set[str]:
    """Parse the addresses of the connected cluster members from `gluster peer status --xml`."""
    in_cluster = "3"
    return {
        peer.findtext("hostname", "")
        for peer in ElementTree.fromstring(status).iter("peer")
        if peer.findtext("connected") == "1" and peer.findtext("state") == in_cluster
    }


def started(info: str) -> bool:
    return ElementTree.fromstring(info).findtext(".//volume/statusStr") == "Started"


def missing(info: str, options: dict[str, str]) -> dict[str, str]:
    """Return the options that differ from those in `gluster volume info --xml`."""
    found = {
        option.findtext("name"): option.findtext("value") for option in ElementTree.fromstring(info).iter("option")
    }
    return {name: value for name, value in options.items() if found.get(name) != value}


def offline(status: str, servers: Sequence[Host]) -> list[str]:
    """Return the servers whose brick is not online in `gluster volume status --xml`."""
    served = {
        node.findtext("hostname")
        for node in ElementTree.fromstring(status).iter("node")
        if node.findtext("path") == BRICK and node.findtext("status") == "1"
    }
    return [server.name for server in servers if str(server.address) not in served]
