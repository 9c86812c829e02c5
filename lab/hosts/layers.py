"""A host's root file system: an overlay of read-only layers and one writable layer."""

from __future__ import annotations

import os
import shutil
from collections.abc import Sequence
from pathlib import Path

from lab.hosts.plan import Host, LabError
from lab.hosts.run import run


def overlay_options(layers: Sequence[Path], upper: Path, work: Path) -> str:
    """Build the overlayfs mount options. `layers` runs from newest to base, the order that overlayfs expects."""
    for path in (*layers, upper, work):
        if set(str(path)) & set(",:\\"):
            raise LabError(f"overlayfs cannot use {path}: the path contains a comma, a colon or a backslash.")
    options = f"lowerdir={':'.join(map(str, layers))},upperdir={upper},workdir={work}"
    if len(options) >= os.sysconf("SC_PAGE_SIZE"):
        raise LabError(
            f"{len(layers)} snapshot layers exceed the size limit of mount options: take the snapshot from a new lab."
        )
    return options


def mount(host: Host, layers: Sequence[Path]) -> None:
    for layer in layers:
        if not layer.is_dir():
            raise LabError(f"{host.name} needs the layer {layer}, which is missing: destroy and recreate the lab.")
    stack(f"lab-{host.machine}", host.folder, layers)


def unmount(host: Host) -> None:
    unstack(host.folder)


def stack(name: str, folder: Path, layers: Sequence[Path]) -> Path:
    """Mount `layers` at `folder`/root, with changes stored in `folder`/upper."""
    root, upper, work = folder / "root", folder / "upper", folder / "work"
    if not os.path.ismount(root):
        for path in (root, upper, work):
            path.mkdir(parents=True, exist_ok=True)
        upper.chmod(0o755)  # the upper directory's mode becomes that of the host's /
        run(["mount", "-t", "overlay", name, "-o", overlay_options(layers, upper, work), root])
    return root


def unstack(folder: Path) -> None:
    if os.path.ismount(folder / "root"):
        run(["umount", folder / "root"])


def freeze_upper(host: Host, layer: Path) -> None:
    """Move the host's writable layer to `layer`, so that it starts a new one. The host must be unmounted."""
    layer.parent.mkdir(parents=True, exist_ok=True)
    # Across file systems, mv preserves owners, whiteouts and the extended attributes of overlayfs.
    run(["mv", "--no-target-directory", host.folder / "upper", layer])
    shutil.rmtree(host.folder / "work")
