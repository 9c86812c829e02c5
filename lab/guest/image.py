"""Build the guest's kernel and initramfs from Debian's packages. Its disk is empty."""

from __future__ import annotations

import gzip
import hashlib
import re
import shutil
import tempfile
from collections.abc import Callable, Iterable
from pathlib import Path

from lab.hosts.plan import CACHE
from lab.hosts.run import locked, run

HERE = Path(__file__).resolve().parent
PROGRAMS = ("init", "record", "records", "shutdown", "tpm", "efivar")
KERNEL, BUSYBOX = "linux-image-cloud-amd64", "busybox-static"
MODULES = ("virtio_pci", "virtio_blk", "virtio_net", "button", "evdev", "efivarfs")
DEPENDS = re.compile(rb"\0depends=([\w,-]*)\0")  # in a kernel module's modinfo section
DISK_MIB = 4
FILE, FOLDER = 0o100755, 0o040755


def built() -> Path:
    """Return the cached directory with the files kernel, initrd and disk, building it if necessary."""
    return cached("guest", (), lambda scratch, target: build(scratch, target, MODULES, {}))


def cached(name: str, sources: tuple[str, ...], make: Callable[[Path, Path], None]) -> Path:
    """Return a guest's cache directory. `make` fills it, using a scratch directory, whenever a source has changed."""
    recipe = b"".join((HERE / source).read_bytes() for source in (*PROGRAMS, "image.py", *sources))
    directory = CACHE / f"{name}-{hashlib.sha256(recipe).hexdigest()[:12]}"
    with locked(CACHE / f".{name}.lock"):
        if not directory.exists():
            for old in CACHE.glob(f"{name}-*"):
                shutil.rmtree(old)
            part = directory.with_suffix(".part")
            part.mkdir(parents=True)
            with tempfile.TemporaryDirectory() as scratch:
                make(Path(scratch), part)
            part.rename(directory)
    return directory


def unpack(package: str, scratch: Path) -> Path:
    """Download and extract a package without installing it."""
    folder = scratch / package
    folder.mkdir()
    run(["apt-get", "-qq", "-o", "APT::Sandbox::User=root", "download", package], cwd=folder)
    (archive,) = folder.glob("*.deb")
    run(["dpkg-deb", "--extract", archive, folder])
    return folder


def build(scratch: Path, folder: Path, wanted_modules: Iterable[str], extra_files: dict[str, bytes]) -> None:
    depends = run(["apt-cache", "depends", "--important", KERNEL])
    kernel = unpack(depends.partition("Depends: ")[2].split()[0], scratch)
    (image,) = kernel.glob("boot/vmlinuz-*")
    shutil.copy(image, folder / "kernel")
    (modules,) = kernel.glob("lib/modules/*")
    files = {name: (HERE / name).read_bytes() for name in PROGRAMS} | extra_files
    files["bin/busybox"] = next(unpack(BUSYBOX, scratch).glob("**/bin/busybox")).read_bytes()
    order = order_modules(modules, wanted_modules)
    files["modules/order"] = "".join(f"{path.stem}\n" for path in order).encode()
    files |= {f"modules/{path.name}": path.read_bytes() for path in order}
    (folder / "initrd").write_bytes(gzip.compress(archive(files), 6))
    with (folder / "disk").open("wb") as disk:
        disk.truncate(DISK_MIB << 20)


def order_modules(modules: Path, wanted: Iterable[str]) -> list[Path]:
    """Return the files of the wanted kernel modules, each after its dependencies."""
    found = {path.stem.replace("-", "_"): path for path in modules.glob("kernel/**/*.ko")}
    order: list[str] = []

    def add(name: str) -> None:
        needs = DEPENDS.search(found[name].read_bytes())
        for other in needs[1].decode().replace("-", "_").split(",") if needs else []:
            if other and other not in order:
                add(other)
        order.append(name)

    for name in wanted:
        add(name)
    return [found[name] for name in order]


def archive(files: dict[str, bytes]) -> bytes:
    """Pack an initramfs archive (see Documentation/driver-api/early-userspace/buffer-format.rst in Linux)."""
    folders = sorted({str(parent) for name in files for parent in Path(name).parents if parent.name})
    entries = [*((name, FOLDER, b"") for name in folders), *((name, FILE, text) for name, text in files.items())]
    packed = bytearray()
    for number, (name, mode, text) in enumerate([*entries, ("TRAILER!!!", 0, b"")], 1):
        fields = (number, mode, 0, 0, 1, 0, len(text), 0, 0, 0, 0, len(name) + 1, 0)
        packed += b"070701" + b"".join(b"%08X" % field for field in fields) + name.encode() + b"\0"
        packed += b"\0" * (-len(packed) % 4) + text
        packed += b"\0" * (-len(packed) % 4)
    return bytes(packed)
