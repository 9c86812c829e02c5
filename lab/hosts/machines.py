"""Lifecycle operations on a lab's hosts."""

from __future__ import annotations

import contextlib
import shutil
import uuid
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lab.hosts import access, disks, image, installer, kernel, layers, network, preinstalled, qemu, state
from lab.hosts.cgroups import Groups, groups, nspawn
from lab.hosts.plan import BRIDGE, NFS, NODE, SERVICES, STATE, STORAGE, SUITES, Host, Lab, LabError
from lab.hosts.run import locked, run


def each(action: Callable[[Host], object], hosts: Iterable[Host]) -> None:
    """Run `action` on all hosts in parallel, and raise the first failure once all have finished."""
    chosen = list(hosts)
    with ThreadPoolExecutor(max_workers=max(1, len(chosen))) as pool:
        for future in [pool.submit(action, host) for host in chosen]:
            future.result()


def render_hosts_file(host: Host, mirrors: dict[str, str]) -> str:
    names = f"{host.name}.{installer.DOMAIN} {host.name}" if host.own_kernel else host.name
    lines = ["127.0.0.1 localhost", f"127.0.1.1 {names}", "::1 localhost ip6-localhost ip6-loopback"]
    if mirrors:
        lines.append("# Package mirrors as the lab server resolves them; this host has no resolver.")
    return "".join(
        f"{line}\n" for line in [*lines, *(f"{address} {name}" for name, address in sorted(mirrors.items()))]
    )


def render_networkd_files(lab: Lab, host: Host) -> dict[str, str]:
    """Render the systemd-networkd files. As at a real site, a node has its address on a bridge that its VMs join."""
    quiet = "LinkLocalAddressing=no\nIPv6AcceptRA=no\nLLMNR=no\nMulticastDNS=no\n"
    address = (
        f"[Network]\nAddress={host.address}/{lab.subnet.prefixlen}\nGateway={lab.gateway}\n"
        # Keep the address when the carrier is lost, as ifupdown does on a server.
        f"ConfigureWithoutCarrier=yes\nIgnoreCarrierLoss=yes\n{quiet}"
    )
    nic = "[Match]\nName=host0\n\n"
    if NODE not in host.groups or host.plain:
        return {"10-host0.network": nic + address}
    return {
        "10-host0.network": f"{nic}[Network]\nBridge={BRIDGE}\n{quiet}",
        "20-bridge.netdev": f"[NetDev]\nName={BRIDGE}\nKind=bridge\n",
        "20-bridge.network": f"[Match]\nName={BRIDGE}\n\n{address}",
    }


def render_resolv_conf(lab: Lab) -> str:
    """Return resolv.conf: empty to avoid DNS timeouts, or the lab server's if OpenNebula is fetched remotely."""
    if not state.needs_resolver(lab):
        return ""
    for path in (
        "/run/systemd/resolve/resolv.conf",
        "/etc/resolv.conf",
    ):  # with systemd-resolved, /etc/resolv.conf names only a loopback stub
        if Path(path).exists():
            return Path(path).read_text()
    return ""


def customize_root(lab: Lab, host: Host, mirrors: dict[str, str]) -> None:
    """Customize a copy of the base image for this host."""
    etc = host.root / "etc"
    (etc / "hostname").write_text(f"{host.name}\n")
    (etc / "hosts").write_text(render_hosts_file(host, mirrors))
    (etc / "resolv.conf").unlink(missing_ok=True)
    (etc / "resolv.conf").write_text(render_resolv_conf(lab))
    (etc / "machine-id").write_text(f"{uuid.uuid4().hex}\n")
    if not host.own_kernel:
        for name, text in render_networkd_files(lab, host).items():
            (etc / "systemd/network" / name).write_text(text)
    (host.root / "srv/one-repo").mkdir(exist_ok=True)
    access.install_keys(lab, host)


def start(lab: Lab, host: Host, runner: Groups) -> None:
    known = state.record(host)
    if known is None:
        raise LabError(f"{host.name} has not been created: run create.")
    if runner.running(host):
        return
    runner.clear(host)
    network.unplug(host)
    if host.own_kernel:
        network.add_taps(lab, host)
        command = [*qemu.command(lab, host), *disks.qemu_options(host)]
    else:
        layers.mount(host, known.layers)
        command = [*nspawn(host, lab.repository), f"--network-bridge={lab.bridge}", *disks.nspawn_options(host)]
    runner.launch(host, command)


def create(lab: Lab, inventory: Path, hosts: Sequence[Host] | None = None) -> None:
    """Create and start the given hosts, by default all, and wait for SSH. Existing hosts are kept."""
    wanted = lab.hosts if hosts is None else hosts
    runner = groups()
    with locked(lab.lock):
        prepare_lab(lab, inventory)
        missing = [host for host in wanted if state.record(host) is None]
        if missing:
            build_hosts(lab, missing)
        access.write_known_hosts(lab, [host for host in lab.hosts if state.record(host) is not None])
        each(lambda host: start(lab, host, runner), wanted)
        each(lambda host: access.wait_until_answering(lab, host), [host for host in wanted if not runner.frozen(host)])


def prepare_lab(lab: Lab, inventory: Path, key: Path | None = None) -> None:
    """Set up the lab's directory, SSH key, kernel settings and network."""
    lab.folder.mkdir(parents=True, exist_ok=True)
    lab.folder.chmod(0o755)
    lab.repository.mkdir(exist_ok=True)
    state.save_lab(lab, inventory)
    access.make_key(lab, key)
    kernel.raise_settings()
    network.up(lab)


def build_hosts(lab: Lab, missing: list[Host]) -> None:
    apts = {debian: image.machine_apt(SUITES[debian]) for debian in sorted({host.debian for host in missing})}
    mirrors = image.resolve(tuple(sorted({name for apt in apts.values() for name in apt.names})))

    def build_host(host: Host) -> None:
        host.folder.mkdir(parents=True, exist_ok=True)
        apt = apts[host.debian]
        stack = installer.stack(host.groups, apt, mirrors) if host.own_kernel else (image.base(apt),)
        if preinstalled.GROUP in host.groups:
            stack = preinstalled.stack(apt, mirrors, lab.source)
        if SERVICES in host.groups:
            stack = image.extend(stack, f"services-{apt.suite}", mirrors, image.SERVICE_PACKAGES)
        for group in host.groups & STORAGE:
            stack = image.storage(apt, mirrors, group)
            host.disk.mkdir(exist_ok=True)
        disks.create(host)
        layers.mount(host, stack)
        customize_root(lab, host, mirrors)
        access.save_host_key(host)
        if host.own_kernel:
            installer.install(lab, host)
            layers.unmount(host)
        state.save_host(host, stack)  # last, because this record marks the host as created

    each(build_host, missing)


def is_any_running(name: str) -> bool:
    lab, runner = state.load_lab(name), groups()
    return lab is not None and any(runner.running(host) for host in lab.hosts)


def destroy(name: str) -> None:
    lab = state.load_lab(name)
    if lab is None:
        return
    runner = groups()
    with locked(lab.lock):
        access.close_masters(lab.masters)
        half = [path.name for path in (lab.folder / "hosts").glob("*") if not (path / "host.json").exists()]
        unfinished = [Host(name=left, address=lab.gateway, lab=name) for left in half]
        each(lambda host: raze(host, runner), [*lab.hosts, *unfinished])
        network.down(lab)
        shutil.rmtree(lab.folder)
        kernel.restore(bool(list(STATE.glob("*/lab.json"))))
        with contextlib.suppress(OSError):
            STATE.rmdir()  # fails while another lab exists


def raze(host: Host, runner: Groups) -> None:
    if runner.running(host):
        runner.kill(host)
    runner.clear(host)
    network.unplug(host)
    layers.unmount(host)
    disks.detach(host)
    run(["rm", "-rf", "--one-file-system", host.folder])


def shut_down(lab: Lab, runner: Groups) -> None:
    """Shut down gracefully: other hosts first, then the front-ends one by one in reverse order, then storage."""
    zone, storage = lab.of("frontends"), [host for host in lab.hosts if host.groups & {*STORAGE, NFS}]
    each(runner.halt, [host for host in lab.hosts if host not in (*zone, *storage)])
    for host in reversed(zone):
        runner.halt(host)
    each(runner.halt, storage)


def power_cut(host: Host) -> None:
    runner = groups()
    if not runner.running(host):
        raise LabError(f"{host.name} is not running: there is nothing to kill.")
    runner.kill(host)
    runner.clear(host)
    network.unplug(host)


def power_on(lab: Lab, host: Host) -> None:
    start(lab, host, groups())
    access.wait_until_answering(lab, host)


def describe(host: Host, runner: Groups) -> tuple[str, str, str, str]:
    if state.record(host) is None:
        return host.name, str(host.address), "missing", "-"
    if not runner.running(host):
        return host.name, str(host.address), "stopped", "-"
    condition = "frozen" if runner.frozen(host) else "running"
    return host.name, str(host.address), condition, "up" if network.carrier(host) else "cut"
