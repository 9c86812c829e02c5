"""Requests of the web interface beside their API calls. `make bench ROUNDS=web` applies the target."""

import statistics
import timeit
from concurrent.futures import ThreadPoolExecutor

from tests.support.guests import bench
from tests.support.guests.cloud import ALL, ALL_OWNERS

ROUNDS, AT_ONCE = 31, 50
# Leaves room for a busy lab. A process for each request costs far more.
MAX_RATIO = 5
PEAK_KIB = "awk '/VmHWM/ {print $2}' /proc/$(systemctl show --value -p MainPID opennebula-fireedge)/status"


def test_request_takes_little_longer_than_its_api_call(tenant, stranger, figures):
    def compare(api):
        calls = (
            lambda: tenant.send("GET", "vmpool/info"),
            lambda: api.call("one.vmpool.info", ALL_OWNERS, ALL, ALL, ALL),
        )
        pairs = [[timeit.timeit(call, number=1) for call in calls] for _ in range(ROUNDS)]
        return [round(1000 * statistics.median(times), 1) for times in zip(*pairs, strict=True)]

    # oned remembers one secret for each user, so the user's own API call makes it check the web session again.
    record = {"web only": compare(stranger.api), "web and API in turn": compare(tenant.api)}
    bench.store("web", record)
    figures.append(f"Milliseconds for a web request and its API call: {record}")
    assert all(web < MAX_RATIO * api for web, api in record.values()), record


def test_simultaneous_users_get_their_own_responses_in_bounded_memory(site, tenant, stranger, figures):
    host = stranger.web.cookies["nebula-web"] = tenant.web.cookies["nebula-web"]
    assert stranger.web.login(stranger.api.session) == 200
    users = [tenant, stranger] * 2 * AT_ONCE
    with ThreadPoolExecutor(AT_ONCE) as pool:
        names = list(pool.map(lambda user: user.send("GET", "user/info")["USER"]["NAME"], users))
    assert names == [user.name for user in users]
    peak_mib = int(site.shell(host, PEAK_KIB)) // 1024
    figures.append(f"FireEdge's peak memory with {AT_ONCE} requests at once: {peak_mib} MiB")
    assert peak_mib < 600
