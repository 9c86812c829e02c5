# SPDX-License-Identifier: Apache-2.0
"""The real dpkg is killed in a scratch root, and the module finishes its work with the real apt."""

import fcntl
import hashlib
import os
import subprocess
import sys

import pytest
from ansible_collections.nebula.ha.plugins.module_utils.system.dpkg import (
    APT_MODULE_POLICY,
    POLICY,
    REPAIR_POLICY,
    was_interrupted,
)

DEPENDS = {"base": "", "lib": "base (= {})", "app": "lib (= {})"}
# Each package records the policy under which it was configured.
POSTINST = f'#!/bin/sh\ncat "$DPKG_ROOT/{POLICY}" >"$DPKG_ROOT/policy-of-$DPKG_MAINTSCRIPT_PACKAGE" || :\n'
PRERM = '#!/bin/sh\n[ -z "$KILL_REMOVAL" ] || kill -KILL $PPID\n'


@pytest.fixture(scope="module")
def archives(tmp_path_factory):
    """Versions 1 and 2 of three packages. The index offers version 2."""
    directory = tmp_path_factory.mktemp("archives")
    index = []
    for name, depends in DEPENDS.items():
        for version in (1, 2):
            control = f"Package: {name}\nVersion: {version}\nArchitecture: all\nMaintainer: Tests\nDescription: Test\n"
            control += f"Depends: {depends.format(version)}\n" if depends else ""
            tree = directory / f"{name}{version}"
            (tree / "DEBIAN").mkdir(parents=True)
            for file, text in {"control": control, "postinst": POSTINST, "prerm": PRERM}.items():
                (tree / "DEBIAN" / file).write_text(text)
                (tree / "DEBIAN" / file).chmod(0o755)
            (tree / "DEBIAN").chmod(0o755)
            subprocess.run(["dpkg-deb", "-Znone", "--build", tree], check=True, capture_output=True)
        data = (directory / f"{name}2.deb").read_bytes()
        index.append(f"{control}Filename: {name}2.deb\nSize: {len(data)}\nSHA256: {hashlib.sha256(data).hexdigest()}\n")
    (directory / "Packages").write_text("\n".join(index))
    return directory


@pytest.fixture
def root(tmp_path, archives, monkeypatch):
    for path in ("var/lib/dpkg/updates", "var/lib/apt/lists", "var/cache/apt/archives", "var/log/apt", "usr/sbin"):
        (tmp_path / path).mkdir(parents=True)
    (tmp_path / "etc/apt").mkdir(parents=True)
    (tmp_path / "var/lib/dpkg/status").touch()
    (tmp_path / "etc/apt/sources.list").write_text(f"deb [trusted=yes] file:{archives} ./\n")
    (tmp_path / "apt.conf").write_text(
        f'Dir "{tmp_path}";\nAPT::Sandbox::User "root";\nDPkg::Options {{ "--log=/dev/null"; }};\n'
    )
    monkeypatch.setenv("APT_CONFIG", str(tmp_path / "apt.conf"))
    monkeypatch.setenv("DPKG_ROOT", str(tmp_path))
    monkeypatch.setenv("DPKG_FORCE", "not-root,script-chrootless,bad-path,unsafe-io")
    assert not states(), "dpkg ignores DPKG_ROOT"
    return tmp_path


def states():
    command = ["dpkg-query", "--show", "--showformat=${Package}${Version}:${db:Status-Abbrev} "]
    return set(subprocess.run(command, capture_output=True, text=True, check=False).stdout.split())


def dpkg(archives, *arguments, **environment):
    command = ["dpkg", "--log=/dev/null", *arguments]
    return subprocess.run(command, cwd=archives, env=os.environ | environment, capture_output=True, check=False)


def kill_unpacking(root, archives, *names, option="--fsys-tarfile"):
    """Unpack packages, and kill dpkg when it starts to extract the last."""
    (root / "dpkg-deb").write_text(
        f'#!/bin/sh\ncase "$*" in {option}*{names[-1]}.deb*) kill -KILL $PPID; exit;; esac\n'
        'exec /usr/bin/dpkg-deb "$@"\n'
    )
    (root / "dpkg-deb").chmod(0o755)
    killed = dpkg(archives, "--unpack", *(f"{name}.deb" for name in names), PATH=f"{root}:{os.environ['PATH']}")
    assert killed.returncode == -9


@pytest.mark.parametrize(
    ("unpacked", "expected"),
    [
        (["base2"], ["base2"]),
        (["base2", "lib2"], ["base2", "lib2"]),
        (["lib2", "base2"], ["base2", "lib2"]),
        (["app2", "lib2"], ["base2", "lib2", "app2"]),
        (["base2", "app2"], ["base2", "lib2", "app2"]),
    ],
    ids=" ".join,
)
def test_a_killed_installation_is_finished_without_starting_services(run, root, archives, unpacked, expected):
    kill_unpacking(root, archives, *unpacked)
    before = states()
    assert run("package_repair", check=True)["packages"] == sorted(name[:-1] for name in unpacked)
    assert states() == before
    result = run("package_repair")
    assert (result["changed"], result["failed"]) == (True, False), result
    assert states() == {f"{name}:ii" for name in expected}
    assert {path.read_text() for path in root.glob("policy-of-*")} == {REPAIR_POLICY}
    assert not (root / POLICY).exists()
    assert not run("package_repair")["changed"]


@pytest.mark.parametrize("option", ["--control", "--fsys-tarfile"], ids=["between packages", "in a package"])
@pytest.mark.parametrize("unpacked", [["base2", "lib2"], ["app2", "base2"]], ids=" ".join)
def test_a_killed_upgrade_is_finished(run, root, archives, unpacked, option):
    dpkg(archives, "--install", "base1.deb", "lib1.deb", "app1.deb")
    kill_unpacking(root, archives, *unpacked, option=option)
    (root / POLICY).write_text(APT_MODULE_POLICY)
    result = run("package_repair")
    assert states() == {"base2:ii", "lib2:ii", "app2:ii"}, result
    assert not (root / POLICY).exists()


def test_a_killed_removal_is_finished(run, root, archives):
    dpkg(archives, "--install", "base2.deb", "lib2.deb")
    assert dpkg(archives, "--remove", "lib", KILL_REMOVAL="1").returncode == -9
    assert not run("package_repair")["failed"]
    assert states() == {"base2:ii"}


def test_a_killed_repair_is_continued(run, root, archives):
    dpkg(archives, "--install", "--force-depends", "lib2.deb")
    assert not was_interrupted(str(root))
    (root / POLICY).write_text(REPAIR_POLICY)
    assert was_interrupted(str(root))
    run("package_repair")
    assert states() == {"base2:ii", "lib2:ii"}


def test_the_administrators_policy_stays(run, root, archives):
    kill_unpacking(root, archives, "base2")
    (root / POLICY).write_text("#!/bin/sh\nexit 0\n")
    assert not run("package_repair")["failed"]
    assert (root / POLICY).read_text() == "#!/bin/sh\nexit 0\n"


def test_no_package_is_removed_for_an_unavailable_dependency(run, root, archives):
    kill_unpacking(root, archives, "lib2", "base2", option="--control")
    (root / "etc/apt/sources.list").write_text("")
    result = run("package_repair")
    assert result["failed"] and "remove is disabled" in result["msg"]
    assert states() == {"lib2:iU"}
    assert not (root / POLICY).exists()


def test_a_running_installation_is_left_alone(run, root):
    (root / POLICY).write_text(APT_MODULE_POLICY)
    script = f"import fcntl; lock = open('{root}/var/lib/dpkg/lock-frontend', 'w'); fcntl.lockf(lock, {fcntl.LOCK_EX})"
    command = [sys.executable, "-uc", f"{script}; print(); open(0).read()"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        holder.stdout.readline()
        assert "another installation is running" in run("package_repair", timeout=0)["msg"]
    assert (root / POLICY).read_text() == APT_MODULE_POLICY
