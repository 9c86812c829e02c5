"""Build the test double's Debian packages: the recorded names, paths, owners and modes, with minimal contents."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import tempfile
import tomllib
from collections.abc import Collection
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

VERSION = "6.10.5-1+standin1"
RELEASE, _, BUILD = VERSION.partition("-")
# The releases to build by default: one of each real series in oned/release.py.
RELEASES = (RELEASE, "7.4.0")
# The invented next series has the files of 7.4, but no longer names the directory of the nodes' scripts in oned.conf.
INVENTED = "7.98.0"
HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
LIBRARY = "usr/lib/one/standin"
# A fixed timestamp, for reproducible builds. SOURCE_DATE_EPOCH overrides it.
EPOCH = 1795132800

DESCRIPTION = """\
OpenNebula stand-in (test double, NOT OpenNebula): {summary}
 A test double of the package of the same name in OpenNebula {release}, written for the
 tests of the Ansible collection nebula.ha. It contains nothing of OpenNebula and
 manages no virtual machines. Never install it on a machine that matters.
"""
README = """\
{name} {version}: a stand-in, not OpenNebula.

This package is a test double of {name} {release}: {summary}.
It exists so that the Ansible collection nebula.ha can be tried where OpenNebula's packages cannot be reached.
"""
# The postinst fragment of packages with systemd units. It neither enables nor starts them, because the administrator
# configures them first.
RELOAD = """\
if [ -d /run/systemd/system ]; then
    systemctl daemon-reload
fi
"""
STOP = """\
if [ "$1" = remove ] && [ -d /run/systemd/system ]; then
    systemctl disable --now --quiet {units}
fi
"""


class BuildError(Exception):
    """The build failed. The message is for the user."""


@dataclass(frozen=True)
class Mode:
    """Mode and owner of one path, as installed."""

    mode: int
    owner: str
    path: str


@dataclass(frozen=True)
class Package:
    """One package of one release: its control fields and the Python directories that it ships."""

    name: str
    release: str
    summary: str
    depends: tuple[str, ...] = ()
    siblings: tuple[str, ...] = ()
    python: dict[str, str] = field(default_factory=dict)
    recommends: tuple[str, ...] = ()

    @property
    def version(self) -> str:
        return f"{self.release}-{BUILD}"

    @property
    def payload(self) -> list[Path]:
        """The payload directories: the one for all series, then the one for this series."""
        folders = (HERE / "payload" / name for name in (self.name, f"{self.name}@{series_of(self.release)}"))
        return [folder for folder in folders if folder.exists()]

    def control(self) -> str:
        needs = [f"{sibling} (= {self.version})" for sibling in self.siblings] + list(self.depends)
        lines = [f"Package: {self.name}", f"Version: {self.version}", "Architecture: all", "Section: misc"]
        lines += ["Priority: optional", "Maintainer: Nebula HA contributors <nebula-ha@invalid>"]
        if needs:
            lines.append("Depends: " + ", ".join(needs))
        if self.recommends:
            lines.append("Recommends: " + ", ".join(self.recommends))
        return "\n".join(lines) + "\nDescription: " + DESCRIPTION.format(summary=self.summary, release=self.release)


def series_of(release: str) -> str:
    """Return the series X.Y whose files a release has. Raise BuildError if it has no test double."""
    series = ".".join((RELEASES[-1] if release == INVENTED else release).split(".")[:2])
    known = [".".join(known.split(".")[:2]) for known in RELEASES]
    if series not in known:
        raise BuildError(f"There is no stand-in of OpenNebula {release}: choose a release of {' or '.join(known)}")
    return series


def packages(releases: Collection[str] = RELEASES) -> list[Package]:
    """Return the packages in packages.toml for these releases."""
    table = tomllib.loads((HERE / "packages.toml").read_text())
    return [
        Package(
            name,
            release,
            row["summary"],
            (*row.get("depends", ()), *row.get("runtime", ())),
            tuple(row.get("siblings", ())),
            dict(row.get("python", {})),
            tuple(row.get("recommends", ())),
        )
        for release in releases
        for name, row in table.items()
        if row.get("series", series_of(release)) == series_of(release)
    ]


def modes(package: str) -> list[Mode]:
    """Return a package's entries in modes.tsv."""
    rows = [line.split("\t") for line in (HERE / "modes.tsv").read_text().splitlines() if not line.startswith("#")][1:]
    return [Mode(int(row[1], 8), row[2], row[3]) for row in rows if row[0] == package]


def stage(package: Package, tree: Path) -> None:
    """Lay out one package's files under tree, with the modes they are installed with."""
    tree.mkdir()
    for payload in package.payload:
        shutil.copytree(payload, tree, ignore=shutil.ignore_patterns("DEBIAN", "__pycache__"), dirs_exist_ok=True)
    for source, name in package.python.items():
        if not (ROOT / source / "__init__.py").is_file():
            raise BuildError(f"{package.name}: {source}/__init__.py is missing; build from a complete checkout")
        ignored = shutil.ignore_patterns("__pycache__", "tests", "*.md", "*.pyc")
        shutil.copytree(ROOT / source, tree / LIBRARY / name, ignore=ignored)
        (tree / LIBRARY / name / "version").write_text(package.release)
    if (package.name, package.release) == ("opennebula", INVENTED):
        conf = tree / "etc/one/oned.conf"
        conf.write_text(re.sub(r"(?m)^SCRIPTS_REMOTE_DIR .*\n", "", conf.read_text()))
    readme = tree / "usr/share/doc" / package.name / "README.stand-in"
    readme.parent.mkdir(parents=True, exist_ok=True)
    readme.write_text(README.format(**vars(package), version=package.version))
    for path in sorted(tree.rglob("*")):
        path.chmod(0o755 if path.is_dir() or path.stat().st_mode & 0o100 else 0o644)
    tree.chmod(0o755)
    for entry in modes(package.name):
        path = tree / entry.path.lstrip("/")
        if not path.exists():
            path.mkdir(parents=True)
        path.chmod(entry.mode)


def postinst(package: Package, units: Collection[str] = ()) -> str:
    """Return the postinst script. It sets the owners once oneadmin exists, then runs the package's own commands."""
    own = HERE / "payload" / package.name / "DEBIAN"
    lines = ["#!/bin/sh", "set -e", 'if [ "$1" != configure ]; then', "    exit 0", "fi"]
    head, tail = own / "postinst.head", own / "postinst.tail"
    lines += head.read_text().splitlines() if head.exists() else []
    for entry in modes(package.name):
        if entry.owner != "root:root":
            # Set the owner only if the path exists: the administrator may have removed a configuration file.
            lines += [f"if [ -e {entry.path} ]; then", f"    chown {entry.owner} {entry.path}"]
            lines += [f"    chmod {entry.mode:o} {entry.path}", "fi"]
    lines += tail.read_text().splitlines() if tail.exists() else []
    return "\n".join(lines) + "\n" + (RELOAD if units else "")


def scripts(package: Package, tree: Path) -> dict[str, str]:
    """Return the maintainer scripts by name."""
    found = sorted(path for path in (tree / "lib/systemd/system").glob("*.*") if path.is_file())
    units = [path.name for path in found if "[Install]" in path.read_text()]
    made = {"postinst": postinst(package, units)}
    if (preinst := HERE / "payload" / package.name / "DEBIAN/preinst").exists():
        made["preinst"] = preinst.read_text()
    if units:
        start = "#!/bin/sh\nset -e\n"
        made |= {"prerm": start + STOP.format(units=" ".join(units)), "postrm": start + RELOAD}
    return made


def build(package: Package, folder: Path) -> Path:
    """Build one package into `folder` and return its path."""
    epoch = int(os.environ.get("SOURCE_DATE_EPOCH", EPOCH))
    target = folder / f"{package.name}_{package.version}_all.deb"
    with tempfile.TemporaryDirectory() as temporary:
        tree = Path(temporary) / "tree"
        stage(package, tree)
        control = tree / "DEBIAN"
        control.mkdir(mode=0o755)
        (control / "control").write_text(package.control())
        for name, script in scripts(package, tree).items():
            (control / name).write_text(script)
        conffiles = sorted(f"/{path.relative_to(tree)}" for path in (tree / "etc").rglob("*") if path.is_file())
        if conffiles:
            (control / "conffiles").write_text("\n".join(conffiles) + "\n")
        for path in control.iterdir():
            path.chmod(0o755 if path.name.startswith(("pre", "post")) else 0o644)
        for path in sorted(tree.rglob("*"), reverse=True):
            os.utime(path, (epoch, epoch))
        os.utime(tree, (epoch, epoch))
        done = subprocess.run(
            ["dpkg-deb", "--root-owner-group", "-Zgzip", "-z6", "--build", str(tree), str(target)],
            env={**os.environ, "SOURCE_DATE_EPOCH": str(epoch), "LC_ALL": "C"},
            capture_output=True,
            text=True,
            check=False,
        )
    if done.returncode:
        raise BuildError(f"{package.name}: dpkg-deb failed: {done.stderr.strip()}")
    return target


def build_all(folder: Path, releases: Collection[str] = RELEASES) -> list[Path]:
    """Build the packages of these releases into `folder`."""
    if shutil.which("dpkg-deb") is None:
        raise BuildError("dpkg-deb is not installed; the stand-in is built on Debian or Ubuntu (package dpkg)")
    folder.mkdir(parents=True, exist_ok=True)
    with ThreadPoolExecutor(max_workers=4) as pool:
        return list(pool.map(lambda package: build(package, folder), packages(releases)))
