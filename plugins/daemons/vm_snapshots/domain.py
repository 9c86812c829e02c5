# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A VM's libvirt domain, on its node."""

from __future__ import annotations

import os
import subprocess
import sys
import syslog
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from xml.etree import ElementTree

from ...module_utils._opennebula.node_scripts import read_node_scripts
from ..lib.disks.rbd import DiskError, run
from ..lib.libvirt import NVRAM_DIRECTORY, SWTPM_DIRECTORY, TPM_FILE

VIRSH = ("virsh", "--connect", "qemu:///system")
# OpenNebula's script that gives libvirt the TPM state from a VM's directory.
TPM_SETUP = "vtpm_setup"
# While this directory has the file snapshot-DOMAIN, the monitoring probe reports the paused guest as running.
RUN_DIRECTORY = Path("/run/one")
# The hook fit-uefi-store gives an arriving guest with 2 MB firmware an empty file with this prefix, which cannot boot.
PLACEHOLDER = f"{NVRAM_DIRECTORY}/placeholder-"
# The time for a guest to flush its caches. libvirt would wait forever.
HOLD_S = 60
_AGENT = "devices/channel/target[@name='org.qemu.guest_agent.0'][@state='connected']"
# Windows ends a freeze after 10 s. The first thaw then fails, and the next prints "Thawed 0 filesystem(s)".
_EXPIRED = 3
_UNDO = (
    'cat; for attempt in 1 2 3; do output=$("$@") && '
    f'case $output in *" 0 "*) exit {_EXPIRED} ;; *) exit 0 ;; esac; sleep 1; done; exit 1'
)


class Domain:
    """A domain's definition."""

    def __init__(self, text: str) -> None:
        self.text = text
        self._xml = ElementTree.fromstring(text)
        self._name = self._xml.findtext("name", "")
        self._uuid = self._xml.findtext("uuid", "")

    @classmethod
    def read(cls, vm: int, *options: str) -> Domain:
        """Return the definition of a running VM. Unlike its deployment file, that has the hot-plugged devices."""
        return cls(run(*VIRSH, "dumpxml", f"one-{vm}", *options))

    def list_images(self) -> set[str]:
        """Return the RBD images to which the guest can write."""
        disks = (disk for disk in self._xml.findall("devices/disk") if disk.find("readonly") is None)
        return {source.get("name", "") for disk in disks for source in disk.findall("source[@protocol='rbd']")}

    def list_firmware(self) -> dict[str, tuple[Path, str]]:
        """Return for each kind of firmware state its file, and the one in the VM's directory that a boot reads."""
        found = {}
        if self._xml.find("devices/tpm/backend[@type='emulator']") is not None:
            found["tpm"] = SWTPM_DIRECTORY / self._uuid / "tpm2" / TPM_FILE, f"tpm/{TPM_FILE}"
        if path := self._xml.findtext("os/nvram"):
            file = Path(path)
            found[f"uefi{file.suffix}"] = file, f"nvram/{file.name}" if file.parent == NVRAM_DIRECTORY else file.name
        return found

    @contextmanager
    def paused(self, freeze: bool = True) -> Iterator[None]:
        """Stop all writes for the block. A freeze alone would leave those to raw devices and to the firmware."""
        if self._name not in run(*VIRSH, "list", "--name", "--state-running").split():
            raise DiskError("The guest is paused, possibly by a storage error. Try again when it runs.")
        with ExitStack() as stack:
            marker = RUN_DIRECTORY / f"snapshot-{self._name}"
            marker.touch()
            stack.callback(marker.unlink, missing_ok=True)
            has_agent = self._xml.find(_AGENT) is not None
            if freeze and not (has_agent and stack.enter_context(self._held("domfsfreeze", "domfsthaw"))):
                self._warn("No agent has frozen the guest")
            if not stack.enter_context(self._held("suspend", "resume")):
                raise DiskError("libvirt cannot pause the guest. Try again later.")
            yield

    def _warn(self, cause: str) -> None:
        message = f"{cause}, so the saved disks are only crash-consistent."
        sys.stderr.write(f"INFO: {message}\n")
        syslog.syslog(syslog.LOG_WARNING, f"{self._name}: {message}")

    @contextmanager
    def _held(self, command: str, undo: str) -> Iterator[bool]:
        """Yield whether a command of virsh has succeeded, and undo it afterwards, even if this process is killed.

        A separate process waits for a pipe to close. The command also keeps that open, so a late freeze is thawed.
        """
        reader, writer = os.pipe()
        guard = _spawn(["sh", "-c", _UNDO, "sh", *VIRSH, undo, self._name], reader, subprocess.DEVNULL)
        os.close(reader)
        held = False
        try:
            held = _wait(_spawn([*VIRSH, command, self._name], subprocess.DEVNULL, writer)) == 0
            yield held
        finally:
            os.close(writer)
            status = _wait(guard) if held else 0
            if status == _EXPIRED:
                self._warn("The guest's freeze has expired")
            elif status != 0:
                raise DiskError(f"The guest does not continue. Run on its node: virsh {undo} {self._name}")

    def destroy(self) -> None:
        """End QEMU. The HA manager takes that for a crash, and so restarts the VM after an interrupted revert."""
        run(*VIRSH, "destroy", self._name)

    def boot(self, directory: Path) -> None:
        """Start QEMU. The hook restore-uefi-variables provides the UEFI variables."""
        if "tpm" in self.list_firmware() and (directory / "tpm").exists():
            run("sudo", "-n", f"{read_node_scripts()}/{TPM_SETUP}", "recover", self._uuid, str(directory))
        run(*VIRSH, "create", "/dev/stdin", stdin=self.text.replace(f">{PLACEHOLDER}", ">/usr/share/OVMF/"))


def _spawn(command: list[str], stdin: int, stdout: int) -> subprocess.Popen[bytes]:
    return subprocess.Popen(command, stdin=stdin, stdout=stdout, stderr=subprocess.DEVNULL, start_new_session=True)


def _wait(process: subprocess.Popen[bytes]) -> int | None:
    try:
        return process.wait(HOLD_S)
    except subprocess.TimeoutExpired:
        return None
