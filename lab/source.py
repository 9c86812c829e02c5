"""Select the OpenNebula packages that the lab installs, and publish them to its hosts at /srv/one-repo.

ONE_SOURCE is upstream, the URL of an apt repository, a directory of .deb files, or standin. The choice is kept until
the lab is destroyed.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import re
import shutil
import sys
import tempfile
import threading
import urllib.error
import urllib.request
from collections.abc import Callable, Iterable
from dataclasses import asdict, dataclass
from pathlib import Path

import yaml

from lab.hosts.plan import CACHE, Lab, LabError
from lab.hosts.run import locked, run
from lab.hosts.state import CHECKOUT, write

ON_HOST = "/srv/one-repo"
PROBE_SECONDS = 5.0


@dataclass(frozen=True)
class Choice:
    kind: str  # upstream, url, folder or standin
    origin: str  # where the lab server gets the packages
    one_source: str  # the value of one_source for the hosts

    def describe(self) -> str:
        return {
            "upstream": f"OpenNebula from its own repository, {self.origin}",
            "url": f"OpenNebula from the repository {self.origin}",
            "folder": f"OpenNebula from the packages in {self.origin}",
            "standin": "the STAND-IN, a test double and NOT OpenNebula, built from lab/standin",
        }[self.kind]


def parse_choice(wanted: str, upstream: str) -> Choice:
    """Parse a value of ONE_SOURCE."""
    if wanted == "upstream":
        return Choice("upstream", upstream, "upstream")
    if wanted == "standin":
        return Choice("standin", "lab/standin", ON_HOST)
    if wanted.startswith(("http://", "https://")):
        return Choice("url", wanted, wanted)
    folder = Path(wanted).expanduser()
    if not folder.is_absolute():
        raise LabError(
            f"ONE_SOURCE is {wanted!r}: use upstream, standin, the URL of an apt repository or an absolute path."
        )
    if not list(folder.glob("*.deb")):
        raise LabError(f"ONE_SOURCE is {wanted}, which has no .deb file: set it to the directory with the packages.")
    return Choice("folder", str(folder), ON_HOST)


def choose(wanted: str, stored: Choice | None, upstream: str, reachable: Callable[[], bool]) -> Choice:
    """Select the package source: the stored one, else `wanted`, else upstream if reachable, else the test double."""
    if stored is not None:
        if wanted and (asked := parse_choice(wanted, upstream)) != stored:
            raise LabError(
                f"This lab uses {stored.describe()}, but ONE_SOURCE now selects {asked.describe()}: "
                "unset ONE_SOURCE, or destroy the lab first."
            )
        return stored
    if wanted:
        return parse_choice(wanted, upstream)
    return parse_choice("upstream" if reachable() else "standin", upstream)


def upstream_addresses() -> tuple[str, str]:
    """Read upstream's repository and key URLs from the repository role's defaults."""
    defaults = yaml.safe_load((CHECKOUT / "roles/repository/defaults/main.yml").read_text())
    return str(defaults["repository_upstream_url"]), str(defaults["repository_upstream_key"])


def is_reachable(url: str, seconds: float = PROBE_SECONDS) -> bool:
    """Return whether `url` can be fetched within `seconds`, including name resolution."""
    found: list[bool] = []

    def probe() -> None:
        with contextlib.suppress(urllib.error.URLError, OSError, ValueError):
            request = urllib.request.Request(url, method="HEAD")  # noqa: S310 - the scheme is checked where it is chosen
            with urllib.request.urlopen(request, timeout=seconds) as response:  # noqa: S310
                found.append(response.status == 200)

    thread = threading.Thread(target=probe, daemon=True)  # DNS lookups have no timeout, so the thread is abandoned
    thread.start()
    thread.join(seconds)
    return bool(found and found[0])


def stored(lab: Lab) -> Choice | None:
    path = lab.folder / "source"
    if not path.exists():
        return None
    return Choice(**json.loads(path.read_text()))


def choose_and_save(lab: Lab, wanted: str) -> Choice:
    """Choose the package source and save the choice. The lab's directory must exist."""
    upstream, key = upstream_addresses()
    choice = choose(wanted, stored(lab), upstream, lambda: is_reachable(key))
    write(lab.folder / "source", asdict(choice))
    return choice


def publish(lab: Lab, choice: Choice) -> None:
    """Build the hosts' local repository, if the package source needs one and it is not up to date."""
    if choice.kind == "folder":
        publish_folder(Path(choice.origin), lab.repository, origin="OpenNebula")
    elif choice.kind == "standin":
        with locked(CACHE / ".standin.lock"):  # no other process may replace the packages during the copy
            publish_folder(standin(), lab.repository, origin="OpenNebula stand-in (test double, NOT OpenNebula)")


def fingerprint(paths: Iterable[Path], base: Path) -> str:
    found = hashlib.sha256()
    for path in sorted(paths):
        found.update(f"{path.relative_to(base)}\0".encode() + hashlib.sha256(path.read_bytes()).digest())
    return found.hexdigest()


def standin() -> Path:
    """Return the directory of the test double's packages, and rebuild them if their sources changed."""
    base = CHECKOUT / "lab/standin"
    sources = [
        path
        for path in base.rglob("*")
        if path.is_file() and "__pycache__" not in path.parts and "tests" not in path.relative_to(base).parts
    ]
    folder = CACHE / f"standin-{fingerprint(sources, base)[:12]}"
    if not folder.exists():
        for old in CACHE.glob("standin-*"):
            shutil.rmtree(old)
        part = folder.with_suffix(".part")
        part.mkdir(parents=True)
        run([sys.executable, "-m", "lab.standin.packages", part], cwd=CHECKOUT)
        part.rename(folder)
    return folder


def publish_folder(packages: Path, target: Path, origin: str) -> None:
    """Publish `packages` as a flat apt repository in `target`, signed with a throwaway key.

    The directory `target` itself is kept, because running hosts bind-mount it.
    """
    debs = sorted(packages.glob("*.deb"))
    stamp = target / ".published"
    mark = fingerprint(debs, packages)
    if stamp.exists() and stamp.read_text() == mark:
        return
    for old in target.iterdir():
        if old.is_dir():  # a test may have published another repository inside
            shutil.rmtree(old)
        else:
            old.unlink()
    for deb in debs:
        shutil.copyfile(deb, target / deb.name)
    # apt-ftparchive writes paths as given, so run it inside the repository to get relative ones.
    (target / "Packages").write_text(run(["apt-ftparchive", "packages", "."], cwd=target))
    release = run(
        [
            "apt-ftparchive",
            *("-o", f"APT::FTPArchive::Release::Origin={origin}"),
            *("-o", f"APT::FTPArchive::Release::Label={origin}"),
            *("release", "."),
        ],
        cwd=target,
    )
    (target / "Release").write_text(release)
    sign(target)
    for path in target.iterdir():
        path.chmod(0o644)  # apt reads the files as an unprivileged user
    stamp.write_text(mark)


def replace_packages(packages: Path, target: Path) -> None:
    """Publish other packages in a repository. It keeps its origin, because apt refuses a change of it."""
    publish_folder(packages, target, re.findall(r"(?m)^Origin: (.*)", (target / "Release").read_text())[0])


def sign(target: Path) -> None:
    with tempfile.TemporaryDirectory() as home:
        gpg = ["gpg", "--homedir", home, "--batch", "--quiet", "--no-tty"]
        try:
            run(
                [
                    *gpg,
                    "--passphrase",
                    "",
                    "--quick-generate-key",
                    "Nebula lab <lab@localhost>",
                    "ed25519",
                    "sign",
                    "never",
                ]
            )
            run([*gpg, "--clearsign", "--output", target / "InRelease", target / "Release"])
            (target / "key.asc").write_text(run([*gpg, "--armor", "--export"]))
        finally:
            run(["gpgconf", "--homedir", home, "--kill", "all"])  # otherwise gpg-agent would outlive the key
