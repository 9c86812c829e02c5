# SPDX-License-Identifier: Apache-2.0
"""The environment of a real host."""

from ansible_collections.nebula.ha.plugins.daemons.vm_failover.env import Environment


def test_runtime_file_that_cannot_be_written_is_logged_once_for_each_outage(tmp_path, capsys):
    host, path = Environment(), tmp_path / "waits"
    for _outage in range(2):
        path.mkdir()
        host.publish(path, "first")
        host.publish(path, "second")
        assert capsys.readouterr().err.count(f"Cannot write {path}") == 1
        path.rmdir()
        host.publish(path, "second")
        assert (path.read_text(), capsys.readouterr().err) == ("second", "")
        path.unlink()
