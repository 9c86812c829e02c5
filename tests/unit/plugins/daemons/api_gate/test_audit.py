# SPDX-License-Identifier: Apache-2.0
"""The audit log on disk."""

from __future__ import annotations

from plugins.daemons.api_gate import audit


def test_failed_logins_neither_fill_the_disk_nor_displace_a_change(tmp_path, monkeypatch):
    monkeypatch.setattr(audit, "MIB", 100)
    log = audit.AuditLog(tmp_path)
    log.write(audit.Entry("192.0.2.7", "api", "alice", "image.delete", result="ok"))
    for _ in range(100):
        log.write(audit.Entry("192.0.2.8", "api", "%s\n" * 9999, "login", result="login_failed"))
    assert 2500 < sum(path.stat().st_size for path in tmp_path.glob("refusals.*")) <= 5000
    assert "image.delete" in (tmp_path / "changes.jsonl").read_text()
