"""Interrupted work and crashed services leave no wrong result."""

from tests.support.everyday.tenant import Vm
from tests.support.guests.cloud import Site
from tests.support.zone.api import wait_for

REPAIRED_S = 240


def read_unit(site: Site, host: str, unit: str, name: str) -> str:
    return site.shell(host, f"systemctl show --value --property={name} {unit}").strip()


def test_guest_gets_the_recorded_size_after_an_interrupted_resize(site: Site, vm: Vm) -> None:
    mark, leader = vm.write_mark(), site.leader().name
    drivers = " ".join(site.shell(leader, "pgrep --uid oneadmin --full /mads/one_vmm_exec.rb").split())
    site.shell(leader, f"kill -STOP {drivers}")
    try:
        vm.owner.api.call("one.vm.diskresize", vm.id, 0, "32")
    finally:
        site.shell(leader, f"kill -KILL {drivers}")
    expected = str(33 << 20)
    assert wait_for(lambda: vm.run("blockdev --getsize64 /dev/vda"), expected.__eq__, REPAIRED_S, 5) == expected
    assert (vm.read().findtext("TEMPLATE/DISK/SIZE"), vm.read_mark()) == ("33", mark)


def test_crashed_oneflow_does_not_restart_on_a_follower(site: Site) -> None:
    """The override imitates a former leader on which the service still runs, before the reconciler has stopped it."""
    host, unit = min(site.endpoints.keys() - {site.leader().name}), "opennebula-flow.service"
    override = f"/run/systemd/system/{unit}.d/z-test.conf"
    settings = r"[Unit]\nConditionPathExists=\n[Service]\nExecCondition=\n"
    reconciler = "nebula-leader-services.timer nebula-leader-services.path"
    site.shell(host, f"systemctl stop {reconciler}; mkdir -p $(dirname {override}); printf '{settings}' >{override}")
    try:
        site.shell(host, f"systemctl daemon-reload && systemctl start {unit}", 120)
        site.shell(host, f"rm {override} && systemctl daemon-reload && systemctl kill --signal=KILL {unit}")
        assert wait_for(lambda: read_unit(site, host, unit, "SubState"), "dead".__eq__, 30) == "dead"
    finally:
        site.shell(host, f"rm -f {override}; systemctl daemon-reload; systemctl start {reconciler}")


def test_restart_counter_is_reset_without_a_restart(site: Site) -> None:
    host, unit = site.leader().name, "haproxy.service"
    before = read_unit(site, host, unit, "InvocationID")
    site.shell(host, f"systemctl kill --signal=KILL {unit}")
    restarted = wait_for(lambda: read_unit(site, host, unit, "InvocationID"), before.__ne__, 60)
    assert read_unit(site, host, unit, "NRestarts") != "0"
    assert read_unit(site, host, "nebula-restart-reset.timer", "ActiveState") == "active"
    site.shell(host, "systemctl start nebula-restart-reset.service")
    assert [read_unit(site, host, unit, name) for name in ("NRestarts", "InvocationID")] == ["0", restarted]
    site.wait_for_api()
