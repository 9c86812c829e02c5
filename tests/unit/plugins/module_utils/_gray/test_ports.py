# SPDX-License-Identifier: Apache-2.0
"""Which ports carry an interface's traffic, and what their counters in sysfs show."""

from __future__ import annotations

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._gray.model import Port
from ansible_collections.nebula.ha.plugins.module_utils._gray.ports import PortMeter

BRIDGED = {"mgmt0": ["bond0", "tap0"], "bond0": ["eno1", "eno2"], "eno3": []}
OPEN_VSWITCH = {"mgmt0": [], "ovs-system": ["eno1", "eno2", "tap0"]}
ROUTED = {"mgmt0": ["eno1"], "eno2": []}
CONTAINER = {"mgmt0": ["host0", "tap0", "ngw7o"]}


def measure(root, layout, port, counters, seconds=45, routed=False):
    """Return whether the interface is saturated, and its ports, at each second. `counters` gives one port's files."""
    for name in {*layout, *(lower for lowers in layout.values() for lower in lowers)}:
        (root / name / "statistics").mkdir(parents=True)
        for file in ("carrier", *{"eno": ["device"], "tap": ["tun_flags"]}.get(name[:3], ())):
            (root / name / file).write_text("1\n")
        for lower in layout.get(name, ()):
            (root / name / f"lower_{lower}").symlink_to(root / lower)
    meter, found = PortMeter(root), []
    for now in range(seconds):
        for name, value in counters(now).items():
            (root / port / ("statistics" if name[:3] in ("rx_", "tx_") else "") / name).write_text(f"{value}\n")
        found.append((meter.update("mgmt0", now, routed), meter.summarize()))
    return found


@pytest.mark.parametrize(
    ("layout", "port", "speed", "mbit", "saturated"),
    [
        (BRIDGED, "eno2", 10_000, 9600, True),
        (BRIDGED, "eno2", 10_000, 5000, False),
        (BRIDGED, "eno2", -1, 9600, False),
        (BRIDGED, "tap0", 10, 9600, False),
        (BRIDGED, "eno3", 10_000, 9600, False),
        (OPEN_VSWITCH, "eno2", 10_000, 9600, True),
        (OPEN_VSWITCH, "tap0", 10, 9600, False),
        (ROUTED, "eno2", 10_000, 9600, True),
    ],
)
def test_one_full_uplink_saturates_the_interface(tmp_path, layout, port, speed, mbit, saturated):
    def counters(now):
        return {"speed": speed, "tx_bytes": min(now, 5) * mbit * 125_000}

    found = measure(tmp_path, layout, port, counters, routed=layout is ROUTED)
    assert [found[now][0] for now in (2, 3, 35, 44)] == [False, saturated, saturated, False]


def test_minimal_frames_at_line_rate_saturate_a_port(tmp_path):
    def counters(now):
        return {"speed": 10_000, "rx_packets": now * 14_880_000, "rx_bytes": now * 14_880_000 * 60}

    assert measure(tmp_path, BRIDGED, "eno1", counters, 5)[-1][0]


@pytest.mark.parametrize(
    ("errors", "faulty"),
    [
        (lambda now: 50 * now, range(30, 100)),
        (lambda now: 50 * min(now, 40), range(30, 70)),
        (lambda now: 50 * min(now, 30) + now, range(30, 100)),
        (lambda now: 5 * now, ()),
        (lambda now: 9000 * (now > 15), ()),
        (lambda now: 9000 * (now < 15), ()),
    ],
    ids=["lasting", "repaired", "diluted by ACKs", "rare", "one burst", "old and then reset"],
)
def test_member_with_lasting_crc_errors_is_faulty(tmp_path, errors, faulty):
    found = measure(tmp_path, BRIDGED, "eno2", lambda now: {"rx_packets": 950 * now, "rx_crc_errors": errors(now)}, 100)
    named = [(now, port.name) for now, (_full, ports) in enumerate(found) for port in ports if port.faulty]
    assert named == [(now, "eno2") for now in faulty]


@pytest.mark.parametrize(("period", "flaps"), [(20, [0, 3, 3, 0]), (70, [0, 0, 0, 0])])
def test_port_flaps_from_the_third_loss_of_its_carrier_in_a_row(tmp_path, period, flaps):
    found = measure(
        tmp_path, CONTAINER, "host0", lambda now: {"carrier_down_count": 7 + min(int(now / period), 3)}, 130
    )
    assert [found[now][1] for now in (59, 60, 120, 125)] == [(Port("host0", flaps=count),) for count in flaps]


def test_unplugged_member_is_no_working_one(tmp_path):
    assert measure(tmp_path, BRIDGED, "eno2", lambda _now: {"carrier": 0}, 1)[0][1] == (Port("eno1"),)
