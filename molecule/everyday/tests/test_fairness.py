"""A slow or busy client delays only itself. `make bench ROUNDS=fairness` applies the target.

All clients have the same address here, which is the hardest case.
"""

import base64
import itertools
import statistics
import timeit
import xmlrpc.client
from urllib.parse import urlsplit

import pytest

from tests.support.client.crowding import busy, is_silent, stalled
from tests.support.client.rpc import call, request
from tests.support.guests import bench

ROUNDS, THREADS, STALLED = 31, 150, 600
# Leaves room for a busy lab. With one queue for all users, the ratio is 30.
MAX_RATIO = 10
PEAK_KIB = "awk '/VmHWM/ {print $2}' /proc/$(systemctl show --value -p MainPID nebula-api-gate)/status"
NUMBERS = itertools.count()


def create_writer(user):
    """Return a function that changes a template of the user, and returns the outcome."""
    template = user.api.call("one.template.allocate", f"NAME=fairness-{next(NUMBERS)}")

    def write():
        arguments = (user.api.session, template, f"DESCRIPTION={next(NUMBERS)}", 1)
        answer = call(user.api.api, "one.template.update", arguments, 60, user.api.ca)
        return answer.reason or answer.outcome

    return write


def time_writes(write):
    def must_write():
        assert write() == "acknowledged"

    return timeit.repeat(must_write, number=1, repeat=ROUNDS)


def basic(session):
    return {"Authorization": f"Basic {base64.b64encode(session.encode()).decode()}"}


def use_every_port(site, user):
    host = urlsplit(user.url).hostname
    assert create_writer(user)() == "acknowledged"
    assert call(f"{user.url}:2643/RPC2", "one.user.info", (user.api.session, -1), 20, site.ca).outcome == "acknowledged"
    assert user.send("GET", "user/info")["USER"]["NAME"] == user.name
    assert request("GET", f"{user.url}:2474/service", 20, headers=basic(user.api.session), ca=site.ca).status == 200
    assert request("GET", f"http://{host}:5030/vm", 20).status == 401
    assert request("GET", f"http://{host}/", 20).status == 301


def test_write_takes_little_longer_beside_a_busy_or_stalling_client(site, tenant, stranger, figures):
    write = create_writer(tenant)
    times = {"alone": time_writes(write)}
    with busy(create_writer(stranger), THREADS) as outcomes:
        times["busy"] = time_writes(write)
    times["alone"] += time_writes(write)
    with stalled(site.api, site.ca, STALLED) as connections:
        times["stalled"] = time_writes(write)
        assert all(map(is_silent, connections))
    record = {
        name: {"median_ms": round(1000 * statistics.median(found), 1), "longest_ms": round(1000 * max(found), 1)}
        for name, found in times.items()
    }
    bench.store("fairness", record)
    figures.append(f"A tenant's write: {record}. The busy client's: {dict(outcomes)}")
    assert all(one["median_ms"] < MAX_RATIO * record["alone"]["median_ms"] for one in record.values()), record
    assert outcomes["acknowledged"] >= THREADS


def test_user_past_her_share_gets_a_clear_refusal_and_others_get_in(site, tenant, stranger):
    with busy(create_writer(stranger), 300) as outcomes:
        use_every_port(site, tenant)
        assert stranger.send("GET", "user/info")["USER"]["NAME"] == stranger.name
    assert any("Too many of your requests" in outcome for outcome in outcomes), outcomes
    assert all(outcome == "acknowledged" or "was not executed" in outcome for outcome in outcomes), outcomes


def test_wrong_password_does_not_use_the_users_share(site, tenant):
    def send():
        return call(site.api, "one.template.delete", (f"{tenant.name}:outdated", 0), 60, site.ca).outcome

    write = create_writer(tenant)
    with busy(send, 300):
        time_writes(write)


@pytest.mark.parametrize("way", ["web", "oneflow", "onegate"])
def test_busy_client_of_a_service_leaves_it_to_others(site, tenant, stranger, figures, way):
    def send(user):
        if way == "web":
            return str(user.web.send("GET", "vmpool/info", {}).status)
        if way == "oneflow":
            return str(request("GET", f"{user.url}:2474/service", 60, b"", basic(user.api.session), site.ca).status)
        headers = {"X-ONEGATE-VMID": "0", "X-ONEGATE-TOKEN": user.name}
        return str(request("GET", f"http://{urlsplit(user.url).hostname}:5030/vm", 60, headers=headers).status)

    def measure():
        return round(1000 * statistics.median(timeit.repeat(lambda: statuses.add(send(tenant)), number=1, repeat=11)))

    statuses = set()
    alone = measure()
    with busy(lambda: send(stranger), THREADS):
        beside = measure()
    figures.append(f"A request to {way}: {alone} ms alone, {beside} ms beside a busy client")
    assert statuses == {"401" if way == "onegate" else "200"}
    assert beside < 2 * MAX_RATIO * alone


@pytest.mark.parametrize(
    "url",
    [
        "https://{}:2633/RPC2",
        "https://{}:2643/RPC2",
        "https://{}:2474/service",
        "https://{}/fireedge/api/auth",
        "http://{}:5030/vm",
        "http://{}:80/",
    ],
)
def test_stalled_requests_at_one_port_keep_nobody_out(site, tenant, url):
    with stalled(url.format(urlsplit(site.api).hostname), site.ca, 300):
        use_every_port(site, tenant)


def test_slow_readers_keep_nobody_out_and_the_gates_memory_is_bounded(site, tenant, stranger):
    for number in range(30):
        stranger.api.call("one.template.allocate", f"NAME=large-{number}\nDESCRIPTION={'x' * 200_000}")
    body = xmlrpc.client.dumps((stranger.api.session, -3, -1, -1), "one.templatepool.info").encode()
    text = b"POST /RPC2 HTTP/1.1\r\nHost: cloud\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body)
    with stalled(site.api, site.ca, 200, text):
        use_every_port(site, tenant)
    assert len(stranger.api.call("one.templatepool.info", -3, -1, -1)) > 6_000_000
    assert int(site.shell(site.leader().name, PEAK_KIB)) // 1024 < 300
