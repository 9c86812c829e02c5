"""A single-host Ceph that simulates a site's existing cluster: daemons, a pool, and a user for the cloud.

This is not a role, and not a model for a production Ceph.
"""

from __future__ import annotations

import os
import uuid
from pathlib import Path

from lab.hosts import access, machines
from lab.hosts.plan import CEPH, Lab, LabError
from lab.hosts.run import run, succeeds, wait_for

POOL = USER = "one"
SECONDS = 120.0
CONFIG = """\
[global]
fsid = {fsid}
mon_initial_members = {name}
mon_host = {address}
osd_crush_chooseleaf_type = 0
osd_pool_default_size = 1
osd_pool_default_pg_num = 8
osd_pool_default_pg_autoscale_mode = off
mon_allow_pool_size_one = true
mon_warn_on_pool_no_redundancy = false
mon_data_avail_warn = 1
auth_allow_insecure_global_id_reclaim = false
osd_memory_target = 939524096
bluestore_block_size = 8589934592
"""
# The idempotent script that sets up Ceph. The OSD's data is on the second disk, which outlives the root file system.
# Snapshots keep the rest of Ceph's state with that file system.
MAKE = """\
set -e
cat >/etc/ceph/ceph.conf <<END
{config}END
mon=/var/lib/ceph/mon/ceph-{name} mgr=/var/lib/ceph/mgr/ceph-{name} osd=/var/lib/ceph/osd/ceph-0
admin=/etc/ceph/ceph.client.admin.keyring
if ! [ -e $mon/done ]; then
  rm -rf $mon /tmp/mon.keyring
  ceph-authtool -C /tmp/mon.keyring --gen-key -n mon. --cap mon 'allow *' >/dev/null
  ceph-authtool -C $admin --gen-key -n client.admin >/dev/null
  ceph-authtool $admin -n client.admin --cap mon 'allow *' --cap osd 'allow *' --cap mgr 'allow *'
  ceph-authtool /tmp/mon.keyring --import-keyring $admin >/dev/null
  chown ceph /tmp/mon.keyring
  install -d -o ceph -g ceph $mon
  runuser -u ceph -- ceph-mon --mkfs -i {name} --keyring /tmp/mon.keyring
  rm /tmp/mon.keyring
  runuser -u ceph -- touch $mon/done
fi
systemctl enable --quiet --now ceph-mon@{name}
install -d -o ceph -g ceph $mgr $osd
ceph auth get-or-create mgr.{name} mon 'allow profile mgr' osd 'allow *' mds 'allow *' -o $mgr/keyring
chown ceph $mgr/keyring
systemctl enable --quiet --now ceph-mgr@{name}
if ! [ -e $osd/ready ]; then
  install -d -o ceph -g ceph /srv/disk/osd
  runuser -u ceph -- ln -sf /srv/disk/osd/block $osd/block
  runuser -u ceph -- truncate --size 8G /srv/disk/osd/block
  id=$(cat /proc/sys/kernel/random/uuid)
  [ "$(ceph osd ls)" = 0 ] || ceph osd new $id >/dev/null
  ceph auth get-or-create osd.0 mon 'allow profile osd' mgr 'allow profile osd' osd 'allow *' -o $osd/keyring
  chown ceph $osd/keyring
  runuser -u ceph -- ceph-osd -i 0 --mkfs --osd-uuid $id
fi
systemctl enable --quiet --now ceph-osd@0
ceph osd pool ls | grep -qx {pool} || {{ ceph osd pool create {pool} >/dev/null; rbd pool init {pool}; }}
ceph auth get-or-create client.{user} mon 'profile rbd, allow command "osd blocklist"' osd 'profile rbd pool={pool}' \\
  >/dev/null
ceph auth print-key client.{user}
"""


def provide(lab: Lab, inventory: Path) -> str:
    """Create the host, start Ceph, and return a short summary. The Ceph key is saved beside the lab's SSH key."""
    servers = lab.of(CEPH)
    if len(servers) != 1:
        raise LabError(f"{CEPH} has {len(servers)} hosts: the lab supports exactly one.")
    (server,) = servers
    machines.create(lab, inventory, servers)
    names = {"name": server.name, "address": server.address, "pool": POOL, "user": USER}
    config = CONFIG.format(fsid=uuid.uuid5(uuid.NAMESPACE_DNS, server.machine), **names)
    key = run(access.ssh(lab, server, "sudo", "sh"), stdin=MAKE.format(config=config, **names))
    with os.fdopen(os.open(lab.folder / "ceph.key", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w") as file:
        file.write(key)
    wait_for(
        lambda: succeeds(access.ssh(lab, server, "sudo", "timeout", "5", "rbd", "ls", POOL)),
        SECONDS,
        f"Ceph on {server.name} to serve its pool",
        "see `ceph status` there",
    )
    return f"{server.address}, pool {POOL}"
