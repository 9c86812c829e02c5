"""A planned move of the virtual IP loses no request in progress."""

from tests.support.client import trial
from tests.support.client.evaluation import find_avoidable_failures, list_balancer_periods
from tests.support.client.open_connections import held
from tests.support.client.run import Plan
from tests.support.client.web import find_start_page
from tests.support.members.steps import REQUEST_TIMEOUT_S
from tests.support.pace import TIMEOUT_S
from tests.support.zone.api import wait_for

MOVES = 6


def test_moving_the_vip_by_stopping_keepalived_loses_no_api_call(declared_site, machines, tmp_path, figures):
    """A write rarely coincides with the VIP's move, so the test keeps slow API calls in progress at all times."""
    site = declared_site
    assert site.wrong(TIMEOUT_S) == []
    asked = Plan(site.api, site.session, "handover-", 0.1, REQUEST_TIMEOUT_S, ca=site.ca, read_interval=1.0)
    with (
        trial.client(tmp_path, asked) as writer,
        held(find_start_page(site.web, site.ca), site.api, site.ca) as results,
    ):
        for _ in range(MOVES):
            enough = results["call: 200"] + 6
            assert wait_for(lambda: results["call: 200"], enough.__le__, TIMEOUT_S) >= enough
            holder = machines[site.active()]
            holder.check_output("systemctl stop keepalived")
            holder.check_output("systemctl start keepalived")
        writer.stop_at(0)
        writes = [call for call in writer.ended(30) if call.kind == "write"]
    failed = find_avoidable_failures(writes)
    longest = max(call.done - call.sent for call in writes)
    figures.append(f"{MOVES} moves: {len(failed)} of {len(writes)} writes failed, slowest {longest:.1f} s; {results}")
    assert [call.reason for call in failed] == []
    assert {result for result in results if result.startswith("call")} == {"call: 200"}
    assert len(list_balancer_periods(writes)) >= MOVES
