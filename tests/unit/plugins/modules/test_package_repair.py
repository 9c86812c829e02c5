# SPDX-License-Identifier: Apache-2.0
"""The real dpkg is killed in a scratch root, and the module finishes its work with the real apt."""

import fcntl
import hashlib
import os
import subprocess
import sys

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._system import service_policy
from ansible_collections.nebula.ha.plugins.module_utils._system.dpkg import was_interrupted

POLICY = service_policy.PATH
DEPENDS = {"base": "", "lib": "base (= {})", "app": "lib (= {})"}
# Each package records whether policy-rc.d allowed it to start a service.
POSTINST = f'#!/bin/sh\n"$DPKG_ROOT/{POLICY}" x start; echo $? >"$DPKG_ROOT/policy-of-$DPKG_MAINTSCRIPT_PACKAGE"\n'
PRERM = '#!/bin/sh\n[ -z "$KILL_REMOVAL" ] || kill -KILL $PPID\n'


@pytest.fixture(scope="module")
def archives(tmp_path_factory):
    """Versions 1 and 2 of three packages. The index offers version 2, and the one in old/ version 1."""
    directory = tmp_path_factory.mktemp("archives")
    index = {1: [], 2: []}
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
            data = (directory / f"{tree.name}.deb").read_bytes()
            checksum = hashlib.sha256(data).hexdigest()
            index[version].append(f"{control}Filename: {tree.name}.deb\nSize: {len(data)}\nSHA256: {checksum}\n")
    (directory / "Packages").write_text("\n".join(index[2]))
    (directory / "old").mkdir()
    (directory / "old/Packages").write_text("\n".join(index[1]))
    return directory


@pytest.fixture
def root(tmp_path, archives, monkeypatch):
    for path in ("var/lib/dpkg/updates", "var/lib/apt/lists", "var/cache/apt/archives", "var/log/apt", "usr/sbin"):
        (tmp_path / path).mkdir(parents=True)
    (tmp_path / "etc/apt").mkdir(parents=True)
    (tmp_path / "run").mkdir()
    (tmp_path / "var/lib/dpkg/status").touch()
    (tmp_path / "etc/apt/sources.list").write_text(f"deb [trusted=yes] file:{archives} ./\n")
    (tmp_path / "apt.conf").write_text(
        f'Dir "{tmp_path}";\nAPT::Sandbox::User "root";\nDPkg::Options {{ "--log=/dev/null"; }};\n'
    )
    monkeypatch.setenv("APT_CONFIG", str(tmp_path / "apt.conf"))
    monkeypatch.setenv("DPKG_ROOT", str(tmp_path))
    monkeypatch.setenv("DPKG_FORCE", "not-root,script-chrootless,bad-path,unsafe-io")
    assert not package_states(), "dpkg ignores DPKG_ROOT"
    return tmp_path


def package_states():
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
def test_interrupted_installation_is_finished_without_starting_services(run, root, archives, unpacked, expected):
    kill_unpacking(root, archives, *unpacked)
    before = package_states()
    assert run("package_repair", check=True)["packages"] == sorted(name[:-1] for name in unpacked)
    assert package_states() == before
    result = run("package_repair")
    assert not result["failed"] and result["changed"], result
    assert package_states() == {f"{name}:ii" for name in expected}
    assert {path.read_text() for path in root.glob("policy-of-*")} == {"101\n"}
    assert not (root / POLICY).exists()
    assert not run("package_repair")["changed"]


@pytest.mark.parametrize("option", ["--control", "--fsys-tarfile"], ids=["between packages", "in a package"])
@pytest.mark.parametrize("unpacked", [["base2", "lib2"], ["app2", "base2"]], ids=" ".join)
def test_interrupted_package_upgrade_is_finished(run, root, archives, unpacked, option):
    dpkg(archives, "--install", "base1.deb", "lib1.deb", "app1.deb")
    kill_unpacking(root, archives, *unpacked, option=option)
    service_policy.install(str(root), pytest.fail)
    result = run("package_repair")
    assert package_states() == {"base2:ii", "lib2:ii", "app2:ii"}, result
    assert not (root / POLICY).exists()


def test_repair_succeeds_if_child_processes_exit_before_their_output_is_read(run, root, archives, monkeypatch):
    class FinishedProcess(subprocess.Popen):
        def __init__(self, *arguments, **options):
            super().__init__(*arguments, **options)
            self.wait(timeout=300)

    kill_unpacking(root, archives, "base2", "lib2")
    monkeypatch.setattr(subprocess, "Popen", FinishedProcess)
    result = run("package_repair")
    assert package_states() == {"base2:ii", "lib2:ii"}, result


def test_interrupted_package_removal_is_finished(run, root, archives):
    dpkg(archives, "--install", "base2.deb", "lib2.deb")
    assert dpkg(archives, "--remove", "lib", KILL_REMOVAL="1").returncode == -9
    assert not run("package_repair")["failed"]
    assert package_states() == {"base2:ii"}


def test_interrupted_repair_is_resumed_by_the_next_run(run, root, archives):
    dpkg(archives, "--install", "--force-depends", "lib2.deb")
    assert not was_interrupted(str(root))
    service_policy.install(str(root), pytest.fail)
    assert was_interrupted(str(root))
    run("package_repair")
    assert package_states() == {"base2:ii", "lib2:ii"}


@pytest.mark.parametrize("status", [0, 101])
def test_existing_policy_rc_d_is_overridden_and_restored(run, root, archives, status):
    own = f"#!/bin/sh\nexit {status}\n"
    (root / POLICY).write_text(own)
    (root / POLICY).chmod(0o755)
    assert not run("package_repair")["changed"]
    kill_unpacking(root, archives, "base2")
    assert not run("package_repair")["failed"]
    assert (root / "policy-of-base").read_text() == "101\n"
    assert (root / POLICY).read_text() == own


def test_no_package_is_removed_for_an_unavailable_dependency(run, root, archives):
    kill_unpacking(root, archives, "lib2", "base2", option="--control")
    (root / "etc/apt/sources.list").write_text("")
    result = run("package_repair")
    assert result["failed"] and "remove is disabled" in result["msg"]
    assert package_states() == {"lib2:iU"}


def test_failed_repair_is_resumed_by_the_next_run(run, root, archives):
    """After the failed repair, dpkg lists all packages as configured, but their versions do not match."""
    dpkg(archives, "--install", "base1.deb", "lib1.deb")
    kill_unpacking(root, archives, "base2", "lib2", option="--control")
    sources = (root / "etc/apt/sources.list").read_text()
    (root / "etc/apt/sources.list").write_text("")
    assert run("package_repair")["failed"]
    assert package_states() == {"base2:ii", "lib1:ii"}
    (root / "etc/apt/sources.list").write_text(sources)
    assert "changed the version of lib." in run("package_repair")["warnings"][0]
    assert package_states() == {"base2:ii", "lib2:ii"}


def test_reboot_marker_is_written_only_by_a_repair_even_if_it_fails(run, root, archives):
    marker = root / "run/nebula-ha-reboot-required"
    run("package_repair")
    kill_unpacking(root, archives, "lib2", "base2", option="--control")
    run("package_repair", check=True)
    assert not marker.exists()
    (root / "etc/apt/sources.list").write_text("")
    assert run("package_repair")["failed"]
    assert marker.exists()


def test_edited_leftover_policy_rc_d_does_not_let_services_start(run, root, archives):
    kill_unpacking(root, archives, "base2")
    service_policy.install(str(root), pytest.fail)
    (root / POLICY).write_text(service_policy.SCRIPT.replace("\n", "\nexit 0\n", 1))
    assert "has been edited" in run("package_repair")["warnings"][0]
    assert (root / "policy-of-base").read_text() == "101\n"


def test_half_installed_package_is_unpacked_again_in_the_version_that_dpkg_recorded(run, root, archives):
    with (root / "etc/apt/sources.list").open("a") as sources:
        sources.write(f"deb [trusted=yes] file:{archives} old/\n")
    dpkg(archives, "--install", "base1.deb", "lib1.deb")
    kill_unpacking(root, archives, "base1")
    assert run("package_repair")["warnings"] == []
    assert package_states() == {"base1:ii", "lib1:ii"}


def test_a_package_that_dpkg_refused_to_remove_is_repaired(run, root, archives):
    kill_unpacking(root, archives, "base2")
    dpkg(archives, "--remove", "base")
    assert {state.partition(":")[2] for state in package_states()} == {"rHR"}
    assert not run("package_repair")["failed"]
    assert package_states() == {"base2:ii"}


def test_held_package_is_not_repaired_and_the_error_suggests_unhold(run, root, archives):
    dpkg(archives, "--install", "base1.deb")
    kill_unpacking(root, archives, "base1")
    subprocess.run(["dpkg", "--set-selections"], input=b"base hold\n", check=True)
    assert "apt-mark unhold" in run("package_repair")["msg"]
    assert package_states() == {"base1:hHR"}


@pytest.mark.parametrize("lock", ["var/lib/dpkg/lock-frontend", "var/lib/apt/lists/lock"])
def test_repair_changes_nothing_while_apt_holds_a_lock(run, root, lock):
    service_policy.install(str(root), pytest.fail)
    script = f"import fcntl; lock = open('{root}/{lock}', 'w'); fcntl.lockf(lock, {fcntl.LOCK_EX})"
    command = [sys.executable, "-uc", f"{script}; print(); open(0).read()"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        holder.stdout.readline()
        assert "another installation is running" in run("package_repair", timeout=0)["msg"]
    assert service_policy.is_installed(str(root))
