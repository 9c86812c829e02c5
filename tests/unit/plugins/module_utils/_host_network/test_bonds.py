# SPDX-License-Identifier: Apache-2.0
"""The mode and the options of new and existing bonds."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._host_network.ifupdown import MAIN, parse
from ansible_collections.nebula.ha.plugins.module_utils._host_network.links import Link, parse_links
from ansible_collections.nebula.ha.plugins.module_utils._host_network.networkd import PREFIX
from ansible_collections.nebula.ha.plugins.module_utils._host_network.plan import list_defects

from .test_plan import INSTALLED, FakeHost, list_commands

STANZA = "auto bond0\niface bond0 inet manual\n bond-slaves eno2 eno3\n"
OPTIONS = " bond-mode 4\n bond-miimon 50\n bond_lacp_rate 1\n bond-xmit-hash-policy layer2+3\n"
NETDEV = "[NetDev]\nName=bond0\nKind=bond\n[Bond]\n"
SETTINGS = "Mode=802.3ad\nMIIMonitorSec=50ms\nLACPTransmitRate=fast\nTransmitHashPolicy=layer2+3\n"
RUNNING = Link("bond", mode="802.3ad", lacp_rate="fast", xmit_hash_policy="layer2+3")


def declare(settings: str = "") -> str:
    return f"bond0: {{type: bond, ports: [eno2, eno3], {settings}}}"


@pytest.fixture(params=["ifupdown", "networkd"])
def host(request: pytest.FixtureRequest) -> FakeHost:
    return FakeHost({MAIN: INSTALLED} if request.param == "ifupdown" else {})


def add_bond(host: FakeHost) -> FakeHost:
    host.links |= {"bond0": RUNNING, "eno2": Link(master="bond0"), "eno3": Link(master="bond0")}
    return host


@pytest.fixture
def bonded_host(host: FakeHost) -> FakeHost:
    if MAIN in host.files:
        host.files[MAIN] += STANZA + OPTIONS
    host.netdevs["bond0"] = ("/etc/systemd/network/10-bond0.netdev", NETDEV + SETTINGS)
    return add_bond(host)


def check_settings(host: FakeHost, ifupdown: str, networkd: str) -> None:
    """Assert all bond settings of the host's backend, given as one comma-separated string per backend."""
    if MAIN in host.files:
        (stanza,) = (stanza for stanza in parse(host.files[MAIN]) if stanza.interface == "bond0")
        found = [option[len("bond-") :] for option in stanza.options if option.startswith("bond")]
        assert sorted(found) == sorted(["slaves eno2 eno3", *ifupdown.split(", ")])
    else:
        found = host.files[f"{PREFIX}bond0.netdev"].partition("[Bond]")[2].split()
        assert sorted(found) == sorted(networkd.split(", "))


def test_new_bond_defaults_to_active_backup(host: FakeHost) -> None:
    host.apply(declared=declare())
    check_settings(host, "mode active-backup, miimon 100", "Mode=active-backup, MIIMonitorSec=100ms")


@pytest.mark.parametrize(("declared", "rate"), [("", "fast"), (", lacp_rate: slow", "slow")])
def test_new_lacp_bond_is_fast_by_default_and_stays_so(host: FakeHost, declared: str, rate: str) -> None:
    for more in ("", ", mtu: 9000"):
        host.apply(declared=declare(f"mode: 802.3ad{declared}{more}"))
        assert not host.plan(declared=declare(f"mode: 802.3ad{declared}{more}")).changed
        check_settings(
            host,
            f"mode 802.3ad, miimon 100, lacp-rate {rate}",
            f"Mode=802.3ad, MIIMonitorSec=100ms, LACPTransmitRate={rate}",
        )


def test_existing_slow_bond_stays_slow(host: FakeHost) -> None:
    add_bond(host).links["bond0"] = Link("bond", mode="802.3ad", lacp_rate="slow")
    for declared in ("mode: 802.3ad", "mode: 802.3ad, mtu: 9000"):
        host.apply(declared=declare(declared))
        check_settings(host, "mode 802.3ad, miimon 100", "Mode=802.3ad, MIIMonitorSec=100ms")


def test_new_bond_gets_its_options_and_is_verified(host: FakeHost) -> None:
    plan = host.apply(declared=declare("mode: 802.3ad, lacp_rate: fast, xmit_hash_policy: layer3+4"))
    check_settings(
        host,
        "mode 802.3ad, miimon 100, lacp-rate fast, xmit-hash-policy layer3+4",
        "Mode=802.3ad, MIIMonitorSec=100ms, LACPTransmitRate=fast, TransmitHashPolicy=layer3+4",
    )
    slow = {**plan.links, "bond0": replace(plan.links["bond0"], lacp_rate="slow")}
    assert list(list_defects(plan.links, [], slow, [])) == ["the lacp_rate of bond0 is slow instead of fast"]


@pytest.mark.parametrize("running", [True, False])
def test_existing_bond_keeps_its_mode_and_options(bonded_host: FakeHost, running: bool) -> None:
    if not running:
        bonded_host.links |= {"eno2": Link(), "eno3": Link()}
        del bonded_host.links["bond0"]
    plan = bonded_host.apply(declared=declare("mtu: 9000"))
    assert "active-backup" not in str(plan)
    check_settings(
        bonded_host,
        "mode 802.3ad, miimon 50, lacp_rate 1, xmit-hash-policy layer2+3",
        "Mode=802.3ad, MIIMonitorSec=50ms, LACPTransmitRate=fast, TransmitHashPolicy=layer2+3",
    )
    bonded_host.links["bond0"] = replace(RUNNING, mtu=9000)
    assert not bonded_host.plan(declared=declare("mtu: 9000")).changed


def test_bond_that_no_file_defines_keeps_the_kernels_options(host: FakeHost) -> None:
    add_bond(host).apply(declared=declare())
    check_settings(
        host,
        "mode 802.3ad, miimon 100, lacp-rate fast, xmit-hash-policy layer2+3",
        "Mode=802.3ad, MIIMonitorSec=100ms, LACPTransmitRate=fast, TransmitHashPolicy=layer2+3",
    )


def test_bond_without_ports_does_not_keep_the_kernels_mode(host: FakeHost) -> None:
    """Loading the module bonding can create an empty bond0 in the mode balance-rr, which no switch expects."""
    host.links["bond0"] = Link("bond", mode="balance-rr", up=False)
    host.apply(declared=declare())
    check_settings(host, "mode active-backup, miimon 100", "Mode=active-backup, MIIMonitorSec=100ms")


@pytest.mark.parametrize("bond_options", ["", " bond-primary eno3\n"])
def test_bond_options_move_from_the_stanzas_of_its_ports_to_the_bonds_own_stanza(bond_options: str) -> None:
    """ifenslave treats a stanza with bond-mode but without bond-master as a bond."""
    port = "auto {0}\niface {0} inet manual\n bond-master bond0\n bond-mode 1\n bond-primary eno2 eno3\n"
    bond = f"auto bond0\niface bond0 inet manual\n bond-slaves none\n bond-mode 1\n{bond_options}"
    host = add_bond(FakeHost({MAIN: INSTALLED + port.format("eno2") + port.format("eno3") + bond}))
    host.links["bond0"] = Link("bond", mode="active-backup")
    host.apply(declared=declare())
    check_settings(host, f"mode active-backup, miimon 100, primary {'eno3' if bond_options else 'eno2 eno3'}", "")
    ports = [stanza.options for stanza in parse(host.files[MAIN]) if stanza.interface in ("eno2", "eno3")]
    assert ports == [("mtu 1500",)] * 2


def test_declared_option_changes_a_running_bond_and_is_rolled_back(bonded_host: FakeHost) -> None:
    plan = bonded_host.apply(declared=declare("lacp_rate: slow"))
    check_settings(
        bonded_host,
        "mode 802.3ad, miimon 50, lacp-rate slow, xmit-hash-policy layer2+3",
        "Mode=802.3ad, MIIMonitorSec=50ms, LACPTransmitRate=slow, TransmitHashPolicy=layer2+3",
    )
    for transition, rate in ((plan.forward, "slow"), (plan.back, "fast")):
        commands = list_commands(transition)
        down = commands.index("ip link set dev bond0 down")
        assert f"ip link set dev bond0 type bond lacp_rate {rate}" in commands[down:]


def test_changing_the_bond_mode_drops_only_unsupported_options(bonded_host: FakeHost) -> None:
    bonded_host.apply(declared=declare("mode: balance-xor"))
    check_settings(
        bonded_host,
        "mode balance-xor, miimon 50, xmit-hash-policy layer2+3",
        "Mode=balance-xor, MIIMonitorSec=50ms, TransmitHashPolicy=layer2+3",
    )


def test_bond_option_requires_a_mode_that_supports_it(host: FakeHost) -> None:
    (error,) = host.plan(declared=declare("lacp_rate: fast")).problems
    assert error.problem == "bond0 has lacp_rate, which has no effect in the mode active-backup"
    assert error.fix == "set mode to 802.3ad, or remove lacp_rate"


@pytest.mark.parametrize(("mode", "rate"), [("802.3ad", {"lacp_rate": "fast"}), ("balance-xor", {})])
def test_bond_options_are_read_from_the_kernel(mode: str, rate: dict[str, str]) -> None:
    data = {"mode": mode, "ad_lacp_rate": "fast", "xmit_hash_policy": "layer3+4"}
    item = {"ifname": "b", "mtu": 1500, "flags": [], "linkinfo": {"info_kind": "bond", "info_data": data}}
    assert parse_links([item])["b"].bond_options == {**rate, "xmit_hash_policy": "layer3+4"}
