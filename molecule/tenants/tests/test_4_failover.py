"""The certificate is renewed with both load balancers, and again after the leader's host, which runs one, has died."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.client.rpc import call
from tests.support.guests import trial
from tests.support.guests.cloud import CALL_S, RUNNING, Site
from tests.support.tenants import browser, certificates, traffic
from tests.support.zone.api import wait_for


def test_certificate_is_renewed_on_both_load_balancers(site: Site, first_serial: int | None) -> None:
    certificates.wait_for_renewal(site.lab, first_serial)
    certificates.assert_all_balancers_have_it(site)


class TestWithoutTheLeadersHost:
    @pytest.fixture(scope="class", autouse=True)
    def serial(self, site: Site, vms: None) -> Iterator[int | None]:
        """Keep the host without power until the last test. Yield the certificate that is served without it."""
        if site.leader() not in site.lab.of("balancers"):
            site.replace_leader()
            site.wait_until_healthy()
        leader = site.leader()
        assert leader in site.lab.of("balancers")
        site.move(site.running("research-1"), leader.name)
        trial.off(leader)
        try:
            site.wait_for_other_leader(leader)
            serial = wait_for(lambda: certificates.fetch_serial(site.lab), bool, 30)

            def list_unrecovered() -> list[str]:
                answer = call(site.api, "one.system.version", (site.session,), CALL_S, site.ca)
                if answer.outcome != "acknowledged":
                    return [answer.reason]
                return [str(one) for one in site.guests().values() if one.node == leader.name or one.state != RUNNING]

            assert wait_for(list_unrecovered, [].__eq__, 400, every=3) == []
            yield serial
        finally:
            trial.heal(site)

    def test_restarted_vm_is_isolated(self, site: Site) -> None:
        traffic.assert_isolated(site)

    @pytest.mark.parametrize("user", ["nina", "noah"], ids=["slapd", "samba"])
    def test_directory_user_starts_a_vm_and_is_stopped_at_the_quota(
        self, site: Site, user: str, tmp_path: Path
    ) -> None:
        browser.assert_user_works_within_the_quota(site, user, tmp_path)

    def test_remaining_load_balancer_renews_the_certificate(self, site: Site, serial: int | None) -> None:
        certificates.wait_for_renewal(site.lab, serial)


def test_returned_load_balancer_has_the_renewed_certificate(site: Site) -> None:
    certificates.assert_all_balancers_have_it(site)
