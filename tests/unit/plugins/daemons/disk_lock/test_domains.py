# SPDX-License-Identifier: Apache-2.0
"""Reading libvirt's definitions and QEMU's arguments."""

from xml.etree.ElementTree import fromstring

import pytest
from ansible_collections.nebula.ha.plugins.daemons.disk_lock import domains
from ansible_collections.nebula.ha.plugins.daemons.disk_lock.pool import Access
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

AUTH = "<auth username='one'><secret type='ceph' uuid='u'/></auth>"
HOSTS = "<host name='192.0.2.1' port='6789'/><host name='2001:db8::1'/>"


@pytest.mark.parametrize(
    ("inside", "beside", "conf", "monitors"),
    [(HOSTS, AUTH, "", "192.0.2.1:6789,[2001:db8::1]"), (f"{HOSTS}{AUTH}<config file='/c'/>", "", "/c", "")],
)
def test_pool_is_reached_with_the_credentials_of_qemu(tmp_path, monkeypatch, inside, beside, conf, monitors):
    monkeypatch.setattr(domains, "SECRETS", tmp_path)
    (tmp_path / "u.base64").touch()
    domain = fromstring(
        "<domain><name>one-7</name><devices><disk><source file='/disk.1'/></disk><disk/>"
        f"<disk><source protocol='rbd' name='one/space/image'>{inside}</source>{beside}</disk></devices></domain>"
    )
    access = Access("one/space", "one", conf, str(tmp_path / "u.base64"), monitors)
    assert domains.list_disks(domain) == {domains.Disk("one-7", "image", access)}


@settings(derandomize=True, max_examples=50, suppress_health_check=[HealthCheck.function_scoped_fixture])
@given(st.text("ab, =é-", min_size=1))
def test_any_domain_is_found_by_its_qemu_alone(tmp_path, monkeypatch, name):
    monkeypatch.setattr(domains, "PROCESSES", tmp_path)
    for pid, program, guest in (("1", "qemu-system-x86", name.replace(",", ",,")), ("2", "grep", "other")):
        (tmp_path / pid).mkdir(exist_ok=True)
        (tmp_path / pid / "comm").write_text(program)
        (tmp_path / pid / "cmdline").write_text(f"{program}\0-name\0guest={guest},debug-threads=on\0-S\0")
    assert domains.list_running() == {name}
