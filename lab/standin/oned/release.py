"""The differences between the OpenNebula releases that the test double emulates."""

from __future__ import annotations

from dataclasses import dataclass, replace

from . import VERSION


@dataclass(frozen=True)
class Release:
    """An OpenNebula release series, and what is specific to it."""

    # The schema version in the database's versioning tables.
    schema: str
    # The services that have a credentials file in oneadmin's directory .one.
    accounts: tuple[str, ...]
    # The template of the initial zone.
    endpoints: dict[str, str]
    # The transfer driver of the initial datastores.
    tm_mad: str
    # The attributes that a driver sets on all datastores and on system datastores, with their defaults.
    of_datastores: dict[str, str]
    of_system_datastores: dict[str, str]
    # The error code and the message prefix with which oned rejects an invalid host.
    host_refused: tuple[int, str]
    # Built-in defaults that one.system.config shows, in addition to those of all releases.
    compiled: dict[str, str]
    federation: dict[str, str]
    # The built-in transfer drivers of oned.
    transfer_drivers: tuple[dict[str, str], ...]
    # Whether whitespace around the values of a template is removed.
    trims_values: bool
    # AUTOMATIC_REQUIREMENTS of a VM whose images and networks are in the default cluster.
    automatic_requirements: str


_ENDPOINT = {"ENDPOINT": "http://localhost:2633/RPC2"}
_ACCOUNTS = ("oneflow_auth", "onegate_auth")
_VMFS = {
    "NAME": "vmfs",
    "CLONE_TARGET": "SYSTEM",
    "DRIVER": "",
    "DS_MIGRATE": "NO",
    "LN_TARGET": "NONE",
    "SHARED": "YES",
}
_FEDERATION = {"MODE": "STANDALONE", "ZONE_ID": "0", "SERVER_ID": "-1", "MASTER_ONED": ""}

SERIES = {
    "6.10": Release(
        schema="6.10.0",
        accounts=_ACCOUNTS,
        endpoints=_ENDPOINT,
        tm_mad="ssh",
        of_datastores={"ALLOW_ORPHANS": "NO"},
        of_system_datastores={"SHARED": "NO", "DS_MIGRATE": "YES"},
        host_refused=(8192, ""),
        compiled={
            "CONTEXT_ALLOW_ETH_UPDATES": "NO",
            "CONTEXT_RESTRICTED_DIRS": "/etc",
            "CONTEXT_SAFE_DIRS": "",
            "VM_MONITORING_EXPIRATION_TIME": "14400",
        },
        federation=_FEDERATION,
        transfer_drivers=(_VMFS,),
        trims_values=False,
        automatic_requirements="(CLUSTER_ID = 0) & !(PUBLIC_CLOUD = YES) & !(PIN_POLICY = PINNED)",
    ),
    "7.4": Release(
        schema="7.4.0",
        accounts=(*_ACCOUNTS, "oneform_auth", "oneks_auth"),
        endpoints={**_ENDPOINT, "ENDPOINT_GRPC": "localhost:2634"},
        tm_mad="local",
        of_datastores={"ALLOW_ORPHANS": "NO", "PERSISTENT_SNAPSHOTS": "YES"},
        of_system_datastores={
            "SHARED": "NO",
            "DS_MIGRATE": "YES",
            "DS_LIVE_MIGRATE": "YES",
            "DS_MIGRATE_SNAP": "YES",
        },
        host_refused=(16384, "Error allocating a new host. "),
        compiled={"LOG_RESULT_LENGTH": "20"},
        federation={**_FEDERATION, "MASTER_ONED_GRPC": ""},
        transfer_drivers=(),
        trims_values=True,
        automatic_requirements="(CLUSTER_ID = 0) & !(PIN_POLICY = PINNED)",
    ),
}
# An invented series, for upgrades. Its schema is not named like it, as in upstream's development builds.
SERIES["7.98"] = replace(SERIES["7.4"], schema="7.99.0")
RELEASE = SERIES[".".join(VERSION.split(".")[:2])]
