"""One control group per lab host, with two implementations: for lab servers with and without systemd as PID 1."""

from __future__ import annotations

import os
import signal
import subprocess
from abc import ABC, abstractmethod
from collections.abc import Sequence
from pathlib import Path

from lab.hosts import qemu
from lab.hosts.plan import Host, LabError
from lab.hosts.run import run, succeeds, wait_for

# nspawn and the host's systemd need name=systemd for tracking. freezer implements `freeze`, pids and memory limit a
# runaway host, and a hypervisor uses cpu and cpuacct to share CPU time among its VMs.
V1 = ("name=systemd", "freezer", "pids", "memory", "cpu", "cpuacct")
# The lab's CPU weight against a busy local process. A real oned exits if its drivers start too slowly.
CPU_SHARES = 8192
# Devices that a server has and a container lacks: FUSE for shared storage, and tun for VM networks. /dev/kvm is never
# passed in, because the collection must detect how VMs can run here.
DEVICES = {"/dev/fuse": "fuse", "/dev/net/tun": "tun"}  # device -> kernel module


def parse_hierarchies(mountinfo: str) -> dict[str, Path]:
    """Parse the cgroup hierarchies from /proc/self/mountinfo, by name. cgroup v2 has the empty name."""
    found: dict[str, Path] = {}
    for line in mountinfo.splitlines():
        before, _, after = line.partition(" - ")
        kind, _, options = after.split(" ", 2)
        where = Path(before.split(" ")[4])
        if kind == "cgroup2":
            found.setdefault("", where)
        elif kind == "cgroup":
            for name in options.split(","):
                if name in V1:
                    found.setdefault(name, where)
    return found


def processes(folder: Path) -> list[int]:
    pids: list[int] = []
    for group, _, _ in os.walk(folder):  # unlike rglob, os.walk skips cgroups that vanish during the scan
        try:
            pids += [int(pid) for pid in Path(group, "cgroup.procs").read_text().split()]
        except OSError:  # the cgroup vanished during the scan, or is threaded
            continue
    return pids


def remove(folder: Path) -> None:
    """Remove a cgroup and its descendants, leaves first as the kernel requires."""
    if not folder.exists():
        return
    for path, _, _ in os.walk(folder, topdown=False):
        group = Path(path)
        wait_for(lambda group=group: _try_remove(group), 30, f"the last process of the control group {group} to exit")  # type: ignore[misc]


def _try_create(group: Path) -> bool:
    """Create a cgroup. Return False if another host's clear() removed an empty parent meanwhile."""
    try:
        group.mkdir(parents=True, exist_ok=True)
    except (FileNotFoundError, FileExistsError):  # despite exist_ok, if the parent is gone when pathlib checks its type
        return False
    return True


def _try_remove(group: Path) -> bool:
    try:
        group.rmdir()
    except FileNotFoundError:
        return True
    except OSError:
        return False
    return True


def nspawn(host: Host, repository: Path) -> list[str]:
    return [
        "systemd-nspawn",
        "--quiet",
        "--boot",
        f"--directory={host.root}",
        f"--machine={host.machine}",
        f"--hostname={host.name}",
        "--keep-unit",
        "--register=no",
        "--console=pipe",
        "--link-journal=no",
        "--resolv-conf=off",
        "--timezone=off",
        # Skip syncs to the lab server's disk: a lab host need not survive a crash of the lab server.
        "--suppress-sync=yes",
        f"--bind-ro={repository}:/srv/one-repo",
        *(f"--bind={device}" for device in DEVICES),
        *([f"--bind={host.disk}:/srv/disk"] if host.disk.is_dir() else []),
    ]


# nspawn's exit status when the container requests a reboot.
REBOOTED = 133


class Groups(ABC):
    """Run each lab host in a control group of its own."""

    @abstractmethod
    def launch(self, host: Host, command: list[str]) -> None: ...

    @abstractmethod
    def folders(self, host: Host) -> list[Path]:
        """Return the host's existing cgroups, starting with the one that can freeze and kill."""

    @abstractmethod
    def clear(self, host: Host) -> None:
        """Remove the cgroups or the failed unit of a stopped host."""

    def pids(self, host: Host) -> list[int]:
        return sorted({pid for folder in self.folders(host) for pid in processes(folder)})

    def running(self, host: Host) -> bool:
        return bool(self.pids(host))

    def kill(self, host: Host) -> None:
        """Kill all processes of the host at once, like a power cut."""
        for folder in self.folders(host):
            end = folder / "cgroup.kill"
            if end.exists():
                end.write_text("1\n")
        frozen = self.freezer(host)
        if frozen is not None and frozen.name == "freezer.state":
            frozen.write_text("FROZEN\n")  # prevent forks while the processes are killed
        for pid in self.pids(host):
            _signal(pid, signal.SIGKILL)
        self.freeze(host, thaw=True)  # in cgroup v1, a frozen process dies only when thawed
        wait_for(lambda: not self.running(host), 60, f"{host.name} to stop after SIGKILL", every=0.02)

    def halt(self, host: Host, seconds: float = 90) -> None:
        """Shut the host down gracefully, like its power button."""
        if host.own_kernel and self.running(host):
            qemu.press_power_button(host)
        for pid in self.pids(host):
            if _command(pid) == "systemd-nspawn":
                _signal(pid, signal.SIGTERM)  # nspawn forwards this as systemd's halt signal
        wait_for(lambda: not self.running(host), seconds * host.slowness, f"{host.name} to shut down")

    def freezer(self, host: Host) -> Path | None:
        for folder in self.folders(host):
            for name in ("freezer.state", "cgroup.freeze"):
                if (folder / name).exists():
                    return folder / name
        return None

    def freeze(self, host: Host, *, thaw: bool = False) -> None:
        handle = self.freezer(host)
        if handle is None:
            if thaw:
                return
            raise LabError(f"{host.name} cannot be frozen: this kernel has no freezer for its control group.")
        if handle.name == "freezer.state":
            handle.write_text("THAWED\n" if thaw else "FROZEN\n")
        else:
            handle.write_text("0\n" if thaw else "1\n")
        wait_for(lambda: self.frozen(host) != thaw, 10, f"{host.name} to {'thaw' if thaw else 'freeze'}", every=0.02)

    def frozen(self, host: Host) -> bool:
        """Return whether the host is frozen. The kernel may never confirm it while a thread waits on frozen FUSE."""
        handle = self.freezer(host)
        if handle is None:
            return False
        if handle.name == "freezer.state":
            state = handle.read_text().strip()
            return state == "FROZEN" or (state == "FREEZING" and not self._runs(host))
        if "frozen 1" in (handle.parent / "cgroup.events").read_text():
            return True
        return handle.read_text().strip() == "1" and not self._runs(host)

    def _runs(self, host: Host) -> bool:
        """Return whether any thread of the host is runnable. A sleeping thread counts as frozen."""
        return any(_state(task / "stat") == "R" for pid in self.pids(host) for task in _threads(pid))


class DirectCgroups(Groups):
    """For lab servers without systemd: create the cgroups directly, in every mounted hierarchy."""

    def __init__(self) -> None:
        self.hierarchies = parse_hierarchies(Path("/proc/self/mountinfo").read_text())
        if not self.hierarchies:
            raise LabError(
                "The lab server has no control groups mounted under /sys/fs/cgroup: the lab's hosts need them."
            )

    def _all(self, host: Host) -> list[Path]:
        order = sorted(self.hierarchies, key=lambda name: (name != "freezer", name != ""))
        trees = dict.fromkeys(self.hierarchies[name] for name in order)  # cpu and cpuacct often share a hierarchy
        return [tree / "nebula-lab" / host.lab / host.name for tree in trees]

    def folders(self, host: Host) -> list[Path]:
        return [folder for folder in self._all(host) if folder.exists()]

    def launch(self, host: Host, command: list[str]) -> None:
        groups = self._all(host)
        for group in groups:
            wait_for(lambda group=group: _try_create(group), 5, f"the control group {group} to be created", every=0)  # type: ignore[misc]
        if "cpu" in self.hierarchies:
            (self.hierarchies["cpu"] / "nebula-lab" / "cpu.shares").write_text(f"{CPU_SHARES}\n")
        # The shell joins every cgroup before it runs nspawn, so no process of the host is ever outside them.
        enter = 'n=$1; shift; while [ "$n" -gt 0 ]; do echo $$ > "$1/cgroup.procs"; shift; n=$((n-1)); done; '
        unplug = f"[ ! -e /sys/class/net/{host.link} ] || ip link delete {host.link}"
        enter += f'until "$@"; [ $? != {REBOOTED} ]; do {unplug}; done'
        arguments: Sequence[str | Path] = [
            "/bin/sh",
            "-ec",
            enter,
            "sh",
            str(len(groups)),
            *groups,
            *command,
        ]
        with (host.folder / "console.log").open("wb") as console:
            subprocess.Popen(
                arguments, stdin=subprocess.DEVNULL, stdout=console, stderr=console, start_new_session=True
            )

    def clear(self, host: Host) -> None:
        for folder in self._all(host):
            remove(folder)
            for parent in (folder.parent, folder.parent.parent):
                if parent.exists():
                    _try_remove(parent)  # fails while another host or lab has cgroups there


class SystemdUnits(Groups):
    """For lab servers with systemd: one transient unit per host, with its cgroup delegated to the host's systemd."""

    def _unit(self, host: Host) -> str:
        return f"nebula-lab-{host.machine}.service"

    def folders(self, host: Host) -> list[Path]:
        group = run(["systemctl", "show", "--property=ControlGroup", "--value", self._unit(host)]).strip()
        if not group:
            return []
        hierarchies = parse_hierarchies(Path("/proc/self/mountinfo").read_text())
        order = sorted(hierarchies, key=lambda name: (name != "freezer", name != ""))
        return [found for name in order if (found := hierarchies[name] / group.lstrip("/")).exists()]

    def launch(self, host: Host, command: list[str]) -> None:
        self.clear(host)
        run(
            [
                "systemd-run",
                "--quiet",
                f"--unit={self._unit(host)}",
                "--property=Delegate=yes",
                "--property=KillMode=mixed",
                "--property=TasksMax=8192",
                f"--property=RestartForceExitStatus={REBOOTED}",
                "--collect",
                f"--property=StandardOutput=truncate:{host.folder / 'console.log'}",
                f"--property=StandardError=truncate:{host.folder / 'console.log'}",
                *command,
            ]
        )

    def clear(self, host: Host) -> None:
        if succeeds(["systemctl", "is-failed", "--quiet", self._unit(host)]):
            run(["systemctl", "reset-failed", self._unit(host)])


def groups() -> Groups:
    return SystemdUnits() if Path("/run/systemd/system").exists() else DirectCgroups()


def _threads(pid: int) -> list[Path]:
    try:
        return list(Path(f"/proc/{pid}/task").iterdir())
    except OSError:  # the process has exited
        return []


def _state(stat: Path) -> str:
    try:
        return stat.read_text().rpartition(")")[2].split()[0]  # the command name may contain any character
    except OSError:
        return ""


def _command(pid: int) -> str:
    try:
        return Path(f"/proc/{pid}/comm").read_text().strip()
    except OSError:
        return ""


def _signal(pid: int, number: signal.Signals) -> None:
    try:
        os.kill(pid, number)
    except ProcessLookupError:
        return
