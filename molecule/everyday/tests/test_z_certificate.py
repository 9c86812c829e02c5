# SPDX-License-Identifier: Apache-2.0
"""The certificate renews itself. Other clients reject the later one, so no other file may run meanwhile."""

from __future__ import annotations

import time
from urllib.parse import urlsplit

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.module_utils._system.certificate_series import Series
from cryptography import x509

from tests.support.guests.cloud import Site
from tests.support.new_inventory import Operator

DAY = 86400
CERTIFICATE = "/etc/haproxy/one.pem"
DROP_IN = "/run/systemd/system/nebula-certificate.service.d"
# The hosts share the machine's clock, so only the unit's program gets another time.
LATER = """\
mkdir -p {directory}
command=$(sed -n 's|^ExecStart=/usr/bin/python3 -BS ||p' /etc/systemd/system/nebula-certificate.service)
cat > {directory}/later.py <<'END'
import runpy, sys, time
time.time = lambda: {moment}
sys.argv.pop(0)
runpy.run_path(sys.argv[0], run_name="__main__")
END
cat > {directory}/later.conf <<END
[Service]
ExecStart=
ExecStart=/usr/bin/python3 -BS {directory}/later.py $command
END
systemctl daemon-reload
systemctl start nebula-certificate.service
"""
RESTORE = f"rm -rf {DROP_IN}; systemctl daemon-reload; systemctl start nebula-certificate.service"
STATE = f"cat {CERTIFICATE}; stat -c %y {CERTIFICATE}; pgrep -f '^/usr/sbin/haproxy .*haproxy.cfg'"


@pytest.fixture(scope="module")
def balancers(operator: Operator) -> list[str]:
    return list(yaml.safe_load((operator.inventory / "hosts.yml").read_text())["balancers"]["hosts"])


def is_accepted(site: Site, client: str, moment: int) -> bool:
    address = urlsplit(site.api).hostname
    trust = f"-CAfile /usr/local/share/ca-certificates/nebula-ha.crt -verify_ip {address} -attime {moment} -x509_strict"
    command = f"openssl s_client -connect {address}:443 -verify_return_error {trust} </dev/null >/dev/null 2>&1"
    return site.shell(client, f"{command} && echo yes || echo no").strip() == "yes"


def test_client_accepts_the_certificate_three_years_later(site: Site, balancers: list[str]) -> None:
    later = int(time.time()) + 3 * 365 * DAY
    before = [site.shell(name, STATE) for name in balancers]
    assert not is_accepted(site, balancers[0], later)
    try:
        for name in balancers:
            site.shell(name, LATER.format(directory=DROP_IN, moment=later))
        assert is_accepted(site, balancers[0], later)
    finally:
        for name in balancers:
            site.shell(name, RESTORE)
    assert is_accepted(site, balancers[0], int(time.time()))
    assert [site.shell(name, STATE) for name in balancers] == before


def test_no_certificate_lasts_over_825_days(site: Site, balancers: list[str]) -> None:
    for name in balancers:
        series = Series.parse(site.shell(name, f"cat {CERTIFICATE}.series"))
        certificates = [x509.load_pem_x509_certificate(entry.pem.encode()) for entry in series.entries]
        assert max((one.not_valid_after_utc - one.not_valid_before_utc).days for one in certificates) < 825


def test_renewal_runs_hourly_and_at_boot(site: Site, balancers: list[str]) -> None:
    for name in balancers:
        enabled = site.shell(name, "systemctl is-enabled nebula-certificate.timer nebula-certificate.service")
        assert enabled.split() == ["enabled", "enabled"]
        assert site.shell(
            name, "systemctl show --value -p NextElapseUSecMonotonic nebula-certificate.timer"
        ).strip() not in ("0", "infinity")
