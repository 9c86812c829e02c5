# SPDX-License-Identifier: Apache-2.0
"""The runtime's trees and launchers in a temporary directory, with real processes."""

import itertools
import os
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.lookup.program import PRIVATE_LAUNCHER
from ansible_collections.nebula.ha.plugins.module_utils._runtime import cleanup
from ansible_collections.nebula.ha.plugins.module_utils._runtime.layout import render_launcher
from ansible_collections.nebula.ha.plugins.modules import runtime, service
from ansible_collections.nebula.ha.plugins.plugin_utils._runtime.archive import Archive
from ansible_collections.nebula.ha.plugins.plugin_utils._runtime.sources import Sources

from tests.support.programs import write

# It imports `part` late, as a service may, and stays until its input ends.
PROGRAM = """\
import os, sys
def main(arguments):
    if arguments == ["fork"]:
        if os.fork():
            return os.wait()[1]
        os.closerange(3, 1024)
    print("started", flush=True)
    sys.stdin.read()
    from . import part
    print(part.VERSION, __file__.split("/")[-5])
"""


class Killed(BaseException):
    pass


class Host:
    def __init__(self, directory, run):
        self.base, self.plugins, self.run = directory / "lib/nebula-ha", directory / "plugins", run
        self.root = self.base / "runtime"

    def release(self, **programs):
        for name, version in programs.items():
            package = self.plugins / "daemons" / name
            write({f"{package}/cli.py": PROGRAM, f"{package}/part.py": f"VERSION = {version}\n"})
        self.archive = Archive(Sources(self.plugins))
        return self.archive.version

    def install(self, check=False):
        given = {"directory": str(self.root), "version": self.archive.version, "check": check}
        result = self.run("runtime", **given)
        if result.get("needs_archive"):
            result = self.run("runtime", **given, archive=self.archive.pack(), imports=self.archive.imports)
        assert not result["failed"], result
        return result

    def launcher(self, name):
        entry = next(one for one in self.archive.imports if one.startswith(f"{name}."))
        return {f"{self.base}/{name}/__main__.py": render_launcher(entry, str(self.root))}

    def deploy(self, **programs):
        version = self.release(**programs)
        self.install()
        for name in programs:
            write(self.launcher(name))
        return version

    @contextmanager
    def started(self, name, *arguments):
        command = [sys.executable, "-IBS", self.base / name, *arguments]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
            assert process.stdout.readline() == "started\n"
            yield process

    def ask(self, name):
        with self.started(name) as process:
            return process.communicate()[0].split()

    def trees(self):
        return {path.name for path in self.root.iterdir()} - {"current"}

    def snapshot(self):
        return {path: (path.lstat().st_mtime_ns, path.lstat().st_mode) for path in self.base.rglob("*")}


@pytest.fixture
def host(tmp_path, run, monkeypatch):
    # Flushing the file system of a busy test machine takes seconds.
    monkeypatch.setattr(AnsibleModule, "run_command", lambda *_arguments, **_more: (0, "", ""))
    return Host(tmp_path, run)


def test_second_run_needs_no_archive_and_changes_nothing(host):
    version = host.deploy(gate=1)
    subprocess.run([sys.executable, "-I", host.base / "gate"], input=b"", capture_output=True, check=True)
    assert list(host.root.rglob("*.pyc"))
    result = host.run("runtime", directory=str(host.root), version=version)
    assert (result["changed"], result["version"], "needs_archive" in result) == (False, version, False)


def test_host_with_an_older_python_gets_no_tree(host, monkeypatch):
    monkeypatch.setattr(runtime, "sys", SimpleNamespace(version_info=(3, 10, 12)))
    result = host.run("runtime", directory=str(host.root), version="1")
    assert result["failed"] and "require Python 3.11" in result["msg"] and not host.root.exists()


def test_tree_is_readable_whatever_the_umask_and_the_parent_directory(host):
    host.root.mkdir(parents=True)
    host.root.chmod(0o2775)
    umask = os.umask(0o077)
    try:
        version = host.deploy(gate=1)
    finally:
        os.umask(umask)
    assert {path.stat().st_mode & 0o7777 for path in (host.root / version).rglob("*")} == {0o755, 0o644}
    assert not host.install()["changed"]


def test_switch_moves_unchanged_programs_and_a_changed_one_waits_for_its_launcher(host):
    old = host.deploy(gate=1, agent=1)
    launchers = host.launcher("gate"), host.launcher("agent")
    new = host.release(gate=2)
    assert (host.launcher("gate") == launchers[0], host.launcher("agent") == launchers[1]) == (False, True)
    assert host.install()["removed"] == []
    assert (host.ask("gate"), host.ask("agent")) == (["1", old], ["1", new])
    write(host.launcher("gate"))
    assert host.ask("gate") == ["2", new]
    assert host.install()["removed"] == [str(host.root / old)]


def test_earlier_code_is_reported_until_it_is_deleted(host):
    host.deploy(gate=1)
    assert not host.install()["has_earlier"]
    host.release(gate=2)
    assert host.install()["has_earlier"]
    write(host.launcher("gate"))
    assert not host.install()["has_earlier"]


def test_old_tree_stays_until_its_last_process_has_ended(host):
    old = host.deploy(gate=1)
    with host.started("gate") as process:
        new = host.deploy(gate=2)
        assert not host.install()["changed"]
        assert process.communicate()[0].split() == ["1", old]
    assert host.install()["changed"]
    assert host.trees() == {new}


def test_launcher_of_a_playbook_keeps_no_tree_and_still_runs(host):
    host.deploy(drill=1)
    new = host.release(drill=2)
    host.install()
    assert (host.trees(), host.ask("drill")) == ({new}, ["2", new])


def test_private_copy_stays_while_a_launcher_or_a_process_uses_it(host, monkeypatch):
    monkeypatch.setattr(cleanup, "LONGEST_START_S", 1)
    host.release(gate=1, agent=1)
    copies = {name: host.base / name / f"lib-{name}" for name in ("gate", "agent")}
    for name, copy in copies.items():
        files = {one: text for one, text in host.archive.files.items() if one.count("/") < 3 or f"/{name}/" in one}
        write({f"{copy}/{one}": text.decode() for one, text in files.items()})
        write({f"{host.base}/{name}/__main__.py": PRIVATE_LAUNCHER.format(library=str(copy), module=f"{name}.cli")})
    assert host.install()["removed"] == []
    with host.started("gate") as process:
        host.deploy(gate=2, agent=2)
        with host.started("agent"):
            assert host.install()["removed"] == [str(copies["agent"])]
        assert process.communicate()[0].split() == ["1", "lib-gate"]
    assert host.install()["removed"] == [str(copies["gate"])]


def test_forked_child_without_descriptors_keeps_no_private_copy(host):
    """Monitoring runs each probe in such a child."""
    host.deploy(gate=1)
    copy = host.base / "gate/lib-gate"
    write({f"{copy}/nebula_ha/daemons/gate/cli.py": PROGRAM})
    with host.started("gate", "fork"):
        assert host.install()["removed"] == [str(copy)]


@pytest.mark.parametrize("then", ["runpy.run_path(sys.argv[1], run_name='__main__')", "sys.exit()"])
def test_program_that_is_just_starting_keeps_no_private_copy(host, then):
    """Timers and hooks start programs at any time, and Python needs seconds for that on a busy host."""
    host.deploy(gate=1)
    copy = host.base / "gate/lib-gate"
    write({f"{copy}/nebula_ha/daemons/gate/cli.py": PROGRAM})
    command = [sys.executable, "-IBSc", f"import runpy, sys, time; time.sleep(1); {then}", host.base / "gate"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert host.install()["removed"] == [str(copy)]
        process.communicate()
    assert process.returncode == 0


DRIFT = {
    "deleted": "rm gate/part.py",
    "edited": "echo 'VERSION = 9' > gate/part.py",
    "added": "mkdir gate/part && echo 'VERSION = 9' > gate/part/__init__.py && touch $'\\xff'",
    "unreadable": "chmod 600 gate/part.py && chmod 700 gate",
    "directory for a file": "rm gate/part.py && mkdir -p gate/part.py/x",
    "link for a directory": "mv gate ../../../../../moved && ln -s ../../../../../moved gate",
    "no entries": "rm ../../entries",
    "no link": "rm ../../../current",
    "copy for the link": "cd ../../.. && mv current old && cp -rL old current && rm old",
    "no runtime": "cd ../../../.. && rm -r runtime",
}


@pytest.mark.parametrize("drift", DRIFT)
def test_drift_is_shown_by_check_mode_and_repaired(host, drift):
    version = host.deploy(gate=1)
    subprocess.run(["bash", "-ec", DRIFT[drift]], cwd=host.root / version / "nebula_ha/daemons", check=True)
    before = host.snapshot()
    predicted = host.install(check=True)
    assert predicted["changed"] and predicted["diff"] and host.snapshot() == before
    assert host.install()["changed"]
    assert not host.install()["changed"]
    assert host.ask("gate") == ["1", version]


def test_repair_makes_only_the_programs_that_import_the_file_due_for_a_restart(host):
    version = host.deploy(gate=1, agent=1)
    launchers = [host.base / name / "__main__.py" for name in ("gate", "agent")]
    for path in launchers:
        os.utime(path, (0, 0))
    (host.root / version / "nebula_ha/daemons/gate/part.py").write_text("VERSION = 9\n")
    (diff,) = host.install()["diff"]
    assert (diff["before"], diff["after"]) == ("VERSION = 9\n", "VERSION = 1\n")
    assert [path.stat().st_mtime > 0 for path in launchers] == [True, False]


def test_run_that_is_killed_at_any_write_leaves_working_programs_and_is_finished_by_the_next(host, monkeypatch):
    host.deploy(gate=0, agent=1)
    for survived in itertools.count():
        new, calls = host.release(gate=survived + 1), itertools.count()

        def rename(*arguments, calls=calls, survived=survived, real=os.rename, **more):
            if next(calls) == survived:
                raise Killed
            real(*arguments, **more)

        with monkeypatch.context() as patch:
            patch.setattr(os, "rename", rename)
            try:
                host.install()
                break
            except Killed:
                assert (host.ask("gate")[0], host.ask("agent")[0]) == (str(survived), "1")
        host.deploy(gate=survived + 1)
        host.install()
        assert (host.trees(), host.ask("gate")) == ({new}, [str(survived + 1), new])
    assert survived > len(host.archive.files)


def test_service_writes_no_launcher_without_its_code(host, monkeypatch):
    monkeypatch.setattr(service, "ROOT", str(host.root))
    host.deploy(gate=1)
    version = host.release(gate=2)
    before = host.snapshot()
    assert host.run("service", files=host.launcher("gate"))["needs_runtime"]
    assert host.run("service", files=host.launcher("gate"), check=True)["changed"]
    assert host.snapshot() == before
    host.install()
    assert host.run("service", files=host.launcher("gate"))["written"] == list(host.launcher("gate"))
    (host.root / version / "nebula_ha/__init__.py").write_text("edited")
    assert host.run("service", files=host.launcher("gate"))["needs_runtime"]


def test_every_program_imports_from_the_real_archive(host):
    host.archive = Archive()
    host.install()
    # Ceph's bindings and FUSE exist only on hosts, and are imported on first use.
    modules = ", ".join(f"nebula_ha.daemons.{entry.partition('-')[0]}" for entry in host.archive.imports)
    code = f"import sys; sys.path.insert(0, '{host.root}/current'); import {modules}"
    subprocess.run([sys.executable, "-IBc", code], check=True, cwd=Path("/"))
