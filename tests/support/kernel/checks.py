"""Observations on a host with its own kernel, and on the VMs that it runs."""


def boot_id(machine):
    return machine.check_output("cat /proc/sys/kernel/random/boot_id")


def time_sources(machine):
    """Return the state of each of chrony's sources by address; * marks the one in use."""
    rows = [line.split(",") for line in machine.check_output("chronyc -c sources").splitlines()]
    return {row[2]: row[1] for row in rows}


def failed_units(machine):
    return machine.check_output("systemctl list-units --failed --plain --no-legend").splitlines()


def unloaded_drop_ins(machine):
    """List the drop-ins of running services that systemd has not loaded."""
    running = machine.check_output("systemctl show --state=active -p Id,DropInPaths --value '*.service'").split()
    paths = machine.check_output("find /etc/systemd/system -path '*.service.d/*.conf'").split()
    assert paths
    return [path for path in paths if path.split("/")[-2].removesuffix(".d") in running and path not in running]


def assert_confined(machine, vm):
    """Require that AppArmor enforces a profile on the VM's qemu, and has denied no access to a datastore."""
    label = machine.check_output(f"cat /proc/$(cat /run/libvirt/qemu/one-{vm.number}.pid)/attr/current")
    assert label.startswith("libvirt-") and label.endswith("(enforce)"), label
    denied = [line for line in machine.check_output("dmesg").splitlines() if 'apparmor="DENIED"' in line]
    assert [line for line in denied if 'profile="libvirt-' in line and "/var/lib/one/datastores" in line] == []


def assert_oned_waited_for_the_clock(machine):
    """Require this order in the current boot: chrony synchronizes, the wait for it ends, oned starts."""
    journal = machine.check_output("journalctl --boot --output cat -u chrony -u nebula-clock-wait -u opennebula")
    events = ("Selected source", "Finished nebula-clock-wait.service", "Starting opennebula.service")
    synchronized, released, started = map(journal.find, events)
    assert 0 <= synchronized < released < started, journal
