"""Each series' packages match the recorded owners, modes, units and configuration, and builds are reproducible."""

from __future__ import annotations

import hashlib
import json
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from lab.standin.oned.conf import parse
from lab.standin.packages import INVENTED, LIBRARY, RELEASES, BuildError, Package, build_all, modes, packages, stage

RECORDED = Path(__file__).parent / "recorded"
PAYLOAD = Path(__file__).parents[1] / "payload"
SERIES = {release.rpartition(".")[0]: release for release in RELEASES}
# The recorded builds lack this package.
MIGRATION = "opennebula-migration"
EACH = pytest.mark.parametrize("series", SERIES)

# Paths that only the test double ships.
OURS = (
    re.compile(rf"/{LIBRARY}(/.*)?"),
    re.compile(r"/usr/share/doc(/opennebula[^/]*(/README\.stand-in)?)?"),
    re.compile(r"/etc/default(/opennebula-standin)?"),
    re.compile(r"/lib/systemd/system/opennebula\.service\.d(/standin\.conf)?"),
    # The recording omits FireEdge's libraries.
    re.compile(r"/usr/lib/one/fireedge/node_modules(/.*)?"),
    # On the recorded host, /lib is a symlink (merged /usr). dpkg follows it if a package ships a directory.
    re.compile(r"/lib"),
)


def recorded(series: str, name: str) -> list[list[str]]:
    return [line.split("\t") for line in (RECORDED / series / name).read_text().splitlines()[1:]]


@pytest.fixture(scope="module")
def built(tmp_path_factory: pytest.TempPathFactory) -> list[Path]:
    return build_all(tmp_path_factory.mktemp("debs"))


def listing(deb: Path) -> dict[str, str]:
    """Return the mode of each path in a package, as ls prints it."""
    out = subprocess.run(["dpkg-deb", "-c", deb], capture_output=True, text=True, check=True).stdout
    rows = [line.split(maxsplit=5) for line in out.splitlines()]
    assert all(row[1] == "root/root" for row in rows), "postinst must set the owners, after it has created oneadmin"
    return {row[5].lstrip(".").rstrip("/"): row[0] for row in rows if row[5] != "./"}


def octal(text: str) -> int:
    bits = text[1:10]
    return sum(1 << (8 - i) for i, bit in enumerate(bits) if bit != "-")


def name_of(deb: Path) -> str:
    return deb.name.split("_")[0]


def of(series: str, built: list[Path]) -> list[Path]:
    return [deb for deb in built if deb.name.split("_")[1].startswith(f"{SERIES[series]}-")]


def script(deb: Path, name: str) -> str:
    return subprocess.run(["dpkg-deb", "-I", deb, name], capture_output=True, text=True, check=True).stdout


@EACH
def test_packaged_files_have_the_owner_and_mode_of_the_real_packages(built: list[Path], series: str) -> None:
    table = {(row[0], row[3]): (int(row[1], 8), row[2]) for row in recorded(series, "package-files.tsv")}
    wrong = []
    for deb in of(series, built):
        owners = {entry.path: entry.owner for entry in modes(name_of(deb))}
        for path, mode in listing(deb).items():
            if name_of(deb) == MIGRATION or any(pattern.fullmatch(path) for pattern in OURS):
                continue
            have = (octal(mode), owners.get(path, "root:root"))
            want = table.get((name_of(deb), path))
            if want is None and mode.startswith("d"):
                # The real packages do not list parent directories consistently.
                want = next((value for (_, recorded_path), value in table.items() if recorded_path == path), None)
            if have != want:
                wrong.append(f"{name_of(deb)} {path}: {have}, recorded {want}")
    assert wrong == []


def test_postinst_sets_every_owner_that_is_not_root(built: list[Path]) -> None:
    for deb in built:
        text = script(deb, "postinst")
        for entry in modes(name_of(deb)):
            if entry.owner != "root:root":
                assert f"chown {entry.owner} {entry.path}\n" in text


def units_of(package: Package) -> list[Path]:
    """Return a package's unit files. Drop-in directories are skipped, because only the test double has them."""
    found = (path for folder in package.payload for path in folder.glob("lib/systemd/system/*.*"))
    return sorted((path for path in found if path.is_file()), key=lambda path: path.name)


@EACH
def test_systemd_units_match_the_real_packages(series: str) -> None:
    have: list[tuple[str, str, str]] = []
    for unit in (unit for package in packages([SERIES[series]]) for unit in units_of(package)):
        for line in unit.read_text().splitlines():
            key, separator, value = line.partition("=")
            if separator and key not in {"Description"}:
                have.append((unit.name, key, value))
    want = [(row[0], "ExecStart" if row[1] == "starts" else row[1], row[2]) for row in recorded(series, "units.tsv")]

    def comparable(rows: list[tuple[str, str, str]]) -> list[tuple[str, str, str]]:
        result = []
        for unit, key, value in rows:
            short = "through a shell" if value.startswith("/bin/sh ") else value.rsplit("/", 1)[-1]
            result.append((unit, key, short if key == "ExecStart" else value))
        return sorted(result)

    assert comparable(have) == comparable(want)


def test_package_removal_stops_its_units(built: list[Path]) -> None:
    """Removal must disable a package's units, or their symlinks remain. Naming a missing unit would abort it."""
    for series, release in SERIES.items():
        debs = {name_of(deb): deb for deb in of(series, built)}
        for package in packages([release]):
            if units := [unit.name for unit in units_of(package) if "[Install]" in unit.read_text()]:
                assert f"systemctl disable --now --quiet {' '.join(units)}\n" in script(debs[package.name], "prerm")
                assert "systemctl daemon-reload" in script(debs[package.name], "postrm")


@EACH
def test_default_oned_conf_matches_recording(series: str) -> None:
    def squeezed(value: str) -> str:
        return re.sub(r"\s+", " ", value)

    attribute = re.compile(r'(\w+)\s*=\s*("[^"]*"|[^\s,\]#]+)')
    have = parse((PAYLOAD / f"opennebula@{series}/etc/one/oned.conf").read_text()).items
    rows = recorded(series, "oned.conf.defaults.tsv")
    assert [name for name, _ in have] == [row[0] for row in rows]
    for (name, value), (_, text) in zip(have, rows, strict=True):
        if isinstance(value, dict):
            plain = re.sub(r'# (DEFAULT = "[^"]*",|RESERVED = "[^"]*"|$)', "", text)
            want = {key: found.strip('"') for key, found in attribute.findall(plain)}
            assert {key: squeezed(inner) for key, inner in value.items()} == want, name
        elif text.startswith('"') and not text.endswith('"'):
            assert squeezed(value).startswith(text.strip('"')), name  # the recorded table holds the first line only
        else:
            assert value == text.strip('"'), name


@pytest.mark.parametrize(
    "path", sorted(RECORDED.glob("*/*-server.conf.defaults.json")), ids=lambda path: str(path)[-60:]
)
def test_default_web_service_configuration_matches_recording(path: Path, tmp_path: Path) -> None:
    def plain(value: object) -> object:
        """Strip the colon from Ruby symbols, which YAML parses as strings."""
        if isinstance(value, dict):
            return {str(key).lstrip(":"): plain(inner) for key, inner in value.items()}
        return value

    name = path.name.removesuffix(".defaults.json")
    for package in packages([SERIES[path.parent.name]]):
        stage(package, tmp_path / package.name)
    (found,) = tmp_path.glob(f"*/etc/one/{name}")
    assert plain(yaml.safe_load(found.read_text())) == json.loads(path.read_text())


def test_package_builds_are_reproducible(built: list[Path], tmp_path: Path) -> None:
    def digests(debs: list[Path]) -> dict[str, str]:
        return {deb.name: hashlib.sha256(deb.read_bytes()).hexdigest() for deb in debs}

    assert digests(build_all(tmp_path)) == digests(built)


def test_every_package_is_labeled_as_a_test_double(built: list[Path]) -> None:
    old, new = ({name_of(deb) for deb in of(series, built)} for series in SERIES)
    assert old - new == {"opennebula-sunstone"}
    assert new - old == {"opennebula-fireedge", "opennebula-guacd", MIGRATION}
    for deb in built:
        fields = subprocess.run(["dpkg-deb", "-f", deb], capture_output=True, text=True, check=True).stdout
        assert "test double, NOT OpenNebula" in fields
        assert f"/usr/share/doc/{name_of(deb)}/README.stand-in" in listing(deb)


def test_every_file_under_etc_is_a_conffile(built: list[Path]) -> None:
    for deb in built:
        files = {path for path, mode in listing(deb).items() if path.startswith("/etc/") and mode.startswith("-")}
        if files:
            shown = subprocess.run(
                ["dpkg-deb", "-I", deb, "conffiles"], capture_output=True, text=True, check=True
            ).stdout
            assert set(shown.split()) == files


def test_packages_can_be_built_for_another_release_of_a_series(tmp_path: Path) -> None:
    """Upgrade tests need packages with a higher release number to install on a running cloud."""
    built = build_all(tmp_path, ["7.4.9"])
    assert {deb.name.split("_")[1] for deb in built} == {"7.4.9-1+standin1"}
    assert "opennebula-fireedge" in {name_of(deb) for deb in built}
    (oned,) = tmp_path.glob("opennebula_*")
    subprocess.run(["dpkg-deb", "-x", oned, tmp_path / "root"], check=True)
    command = [sys.executable, "-m", "standin_oned", "-v"]
    said = subprocess.run(command, cwd=tmp_path / "root" / LIBRARY, capture_output=True, text=True, check=True).stdout
    assert said.startswith("oned 7.4.9 ")


def test_package_build_rejects_an_unknown_release_series(tmp_path: Path) -> None:
    with pytest.raises(BuildError, match=r"no stand-in of OpenNebula 8\.0\.1: choose a release of 6\.10 or 7\.4"):
        build_all(tmp_path, ["8.0.1"])


def test_onecfg_migrates_the_snapshot_that_an_upgrade_of_the_package_takes(built: list[Path], tmp_path: Path) -> None:
    root, gate = tmp_path / "root", ":port: 5031\n"
    (root / "var/lib/dpkg").mkdir(parents=True)
    environment = {**os.environ, "DPKG_ROOT": str(root), "PATH": f"{os.environ['PATH']}:/usr/sbin"}

    def unpack(release: str) -> None:
        (deb,) = (deb for deb in debs if deb.name.startswith(f"opennebula_{release}"))
        command = ["dpkg", f"--root={root}", "--log=/dev/null", "--force-not-root,script-chrootless", "--unpack", deb]
        subprocess.run(command, env=environment, check=True)

    def onecfg(*arguments: str) -> int:
        command = [sys.executable, PAYLOAD / MIGRATION / "usr/bin/onecfg", *arguments]
        return subprocess.run(command, env=environment, check=False).returncode

    debs = [*built, *build_all(tmp_path / "invented", [INVENTED])]
    unpack("6.10")
    (root / "etc/one/oned.conf").write_text("SCRIPTS_REMOTE_DIR = /scripts\nPORT = 1\n")
    (root / "etc/one/onegate-server.conf").write_text(f":host: fe1\n{gate}")
    kvm = root / "etc/one/vmm_exec/vmm_exec_kvm.conf"
    kvm.parent.mkdir()
    kvm.write_text('OS = [ ARCH = "x86_64" ]')
    assert onecfg("status") == 255
    unpack(INVENTED)
    assert "SCRIPTS_REMOTE_DIR" not in (root / "etc/one/oned.conf.dpkg-new").read_text()
    (root / "etc/one/oned.conf").write_text("PORT = 2\n")
    assert [onecfg("upgrade", "--noop"), onecfg("status"), onecfg("upgrade"), onecfg("status")] == [0, 1, 0, 0]
    assert (root / "etc/one/oned.conf").read_text().startswith("PORT = 1\nGRPC_PORT = 2634\n")
    assert (root / "etc/one/onegate-server.conf").read_text() == f":server:\n  :bind: fe1\n  {gate}"
    assert kvm.read_text() == 'OS = [ ARCH = "x86_64", MACHINE = "q35" ]'
    unpack("7.4")
    unpack(INVENTED)
    assert onecfg("upgrade") == 255, "a snapshot was left unprocessed"
