"""Build the collection, install it from the tarball and from a git URL, and syntax-check its playbooks by name.

Dependencies come from .cache/collections, so this works without Galaxy.
"""

from __future__ import annotations

import os
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
DEPENDENCIES = ROOT / ".cache" / "collections"
PLAYBOOKS = tuple(f"nebula.ha.{path.stem}" for path in sorted((ROOT / "playbooks").glob("*.yml")))
COLLECTION = Path("ansible_collections/nebula/ha")
# Paths that must not be in the built collection.
PRIVATE = ("lab/", "molecule/", "tests/", "tools/", "inventories/lab/", "requirements-dev", "requirements.in", ".")
# Directories that playbooks read, and that an installation must therefore have in full.
RUNTIME = ("meta/", "playbooks/", "plugins/", "roles/")


def run(command: list[str], directory: Path, environment: dict[str, str] | None = None) -> str:
    done = subprocess.run(
        command,
        cwd=directory,
        env={**os.environ, **(environment or {})},
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )
    if done.returncode:
        sys.exit(f"{' '.join(command)} failed with exit status {done.returncode}:\n{done.stdout}")
    return done.stdout


def copy_tracked(copy: Path) -> Path:
    """Copy the tracked files with their uncommitted changes, because a checkout may contain anything else."""
    for name in filter(None, run(["git", "ls-files", "-z"], ROOT).split("\0")):
        source, destination = ROOT / name, copy / name
        if source.exists() or source.is_symlink():
            destination.parent.mkdir(parents=True, exist_ok=True)
            if source.is_symlink():
                destination.symlink_to(source.readlink())
            else:
                destination.write_bytes(source.read_bytes())
                destination.chmod(source.stat().st_mode)
    return copy


def build(target: Path) -> Path:
    """Build the tarball in a directory, from a copy in its subdirectory `source`."""
    run(["ansible-galaxy", "collection", "build", "--output-path", str(target)], copy_tracked(target / "source"))
    (tarball,) = target.glob("nebula-ha-*.tar.gz")
    return tarball


def create_repository(source: Path) -> str:
    """Commit a directory to a new git repository, and return its URL for ansible-galaxy."""
    git = ["git", "-c", "user.name=build", "-c", "user.email=build@example.invalid", "-c", "core.compression=0"]
    # Ignore the developer's hooks and signing key.
    environment = {"GIT_CONFIG_GLOBAL": os.devnull}
    for arguments in (["init"], ["add", "--force", "."], ["commit", "--quiet", "--message=Collection"]):
        run([*git, *arguments], source, environment)
    return f"git+file://{source}"


def install(origin: str, collections: Path) -> Path:
    """Install a tarball or git URL into a new collections path, with links to the dependencies."""
    collections.mkdir()
    command = ["ansible-galaxy", "collection", "install", "--offline", "--no-deps", origin]
    run(command, collections, {"ANSIBLE_COLLECTIONS_PATH": str(collections)})
    return link_dependencies(collections)


def link_dependencies(collections: Path) -> Path:
    """Link the collection's dependencies, without the link to this checkout, which would hide an installed copy."""
    tree = collections / "ansible_collections"
    tree.mkdir(parents=True, exist_ok=True)
    for namespace in (DEPENDENCIES / "ansible_collections").iterdir():
        if namespace.name != "nebula":
            (tree / namespace.name).symlink_to(namespace)
    return collections


def check_contents(tarball: Path) -> int:
    with tarfile.open(tarball) as archive:
        names = [member.name for member in archive if member.isfile() or member.issym()]
    unwanted = [name for name in names if name.startswith(PRIVATE) or name.endswith(("vault.yml", ".pyc"))]
    if unwanted:
        sys.exit(f"The built collection has files that build_ignore in galaxy.yml must exclude: {', '.join(unwanted)}.")
    return len(names)


def read_files(directory: Path, prefixes: tuple[str, ...]) -> dict[str, tuple[bytes, bool]]:
    """Return the content and the executable bit of each file whose relative path has one of the prefixes."""
    paths = {str(path.relative_to(directory)): path for path in directory.rglob("*") if path.is_file()}
    return {
        name: (path.read_bytes(), os.access(path, os.X_OK))
        for name, path in paths.items()
        # FILES.json lists the files in the order of their directories' entries, and MANIFEST.json has its checksum.
        if name.startswith(prefixes) and name not in {"FILES.json", "MANIFEST.json"}
    }


def check_same_files(expected: Path, found: Path, prefixes: tuple[str, ...] = ("",)) -> None:
    different = read_files(expected, prefixes).items() ^ read_files(found, prefixes).items()
    if names := sorted({name for name, _ in different}):
        sys.exit(f"{found} differs from {expected}; check symbolic links and build_ignore: {', '.join(names)}.")


def main() -> int:
    with tempfile.TemporaryDirectory(prefix="nebula-build-") as directory:
        scratch = Path(directory)
        tarball = build(scratch)
        files = check_contents(tarball)
        from_tarball = install(str(tarball), scratch / "from-tarball")
        from_git = install(create_repository(scratch / "source"), scratch / "from-git")
        check_same_files(scratch / "source", from_tarball / COLLECTION, RUNTIME)
        check_same_files(from_tarball / COLLECTION, from_git / COLLECTION)
        # Run without the checkout's ansible.cfg, as a user does.
        (scratch / "ansible.cfg").touch()
        environment = {"ANSIBLE_CONFIG": str(scratch / "ansible.cfg"), "ANSIBLE_COLLECTIONS_PATH": str(from_tarball)}
        run(["ansible-playbook", "--inventory", "ob1,", "--syntax-check", *PLAYBOOKS], scratch, environment)
        (ROOT / tarball.name).write_bytes(tarball.read_bytes())
        print(f"{tarball.name}: {files} files, the same as from git; {len(PLAYBOOKS)} playbooks pass the syntax check")
    return 0


if __name__ == "__main__":
    sys.exit(main())
