"""Give a new cloud the data of three years, by multiplying rows that its own oned has written."""

from __future__ import annotations

import shlex

from lab.hosts import machines
from tests.support.backup.steps import terminate
from tests.support.guests.cloud import IMAGE, Site
from tests.support.zone.api import wait_for

# OpenNebula's own retention, which adopted clouds and those of earlier releases have reached after ten weeks.
LOG_RECORDS = 250_000
RECORD_BYTES = 2000
TERMINATED, POWERED_OFF, ON_HOLD = 20_000, 10, 290
THREE_YEARS_S = 3 * 365 * 86400
FILL_LOG = f"""
SELECT log_index, term INTO @last, @term FROM logdb ORDER BY log_index DESC LIMIT 1;
SELECT sqlcmd INTO @record FROM logdb WHERE LENGTH(sqlcmd) >= {RECORD_BYTES} ORDER BY LENGTH(sqlcmd), log_index LIMIT 1;
""" + "".join(
    # In batches, because the health agents' queries would have to pass all uncommitted rows.
    f"INSERT INTO logdb SELECT @last + seq, @term, @record, UNIX_TIMESTAMP(), ~0, 1 "
    f"FROM seq_{done + 1}_to_{done + 1000};"
    for done in range(0, LOG_RECORDS, 1000)
)
# @vm is the newest VM, which is terminated.
COPY_VM = f"""
SELECT MAX(oid) INTO @vm FROM vm_pool;
CREATE TEMPORARY TABLE model SELECT * FROM vm_pool WHERE oid = @vm;
CREATE TEMPORARY TABLE stays SELECT * FROM history WHERE vid = @vm;
CREATE TEMPORARY TABLE copies SELECT @vm + seq AS id, ({TERMINATED} - seq) * {THREE_YEARS_S // TERMINATED} AS age
    FROM seq_1_to_{TERMINATED};
INSERT INTO vm_pool SELECT id, name, REPLACE(body, CONCAT('<VM><ID>', @vm, '<'), CONCAT('<VM><ID>', id, '<')),
    uid, gid, state, lcm_state, resched, owner_u, group_u, other_u,
    REPLACE(short_body, CONCAT('<VM><ID>', @vm, '<'), CONCAT('<VM><ID>', id, '<')), body_json FROM copies, model;
INSERT INTO history SELECT id, seq, REPLACE(body, CONCAT('<OID>', @vm, '<'), CONCAT('<OID>', id, '<')),
    stime - age, etime - age FROM copies, stays;
UPDATE pool_control SET last_oid = @vm + {TERMINATED} WHERE tablename = 'vm_pool';
"""


def sql(site: Site, host: str, statements: str) -> str:
    return site.shell(host, f"mariadb --batch --skip-column-names opennebula -e {shlex.quote(statements)}", 1800)


def edit_offline(site: Site, statements: str) -> None:
    """Stop every oned at the same record, change all databases alike, and start them again."""
    hosts = site.lab.of("frontends")

    def systemctl(verb: str) -> None:
        machines.each(lambda host: site.shell(host.name, f"systemctl {verb} opennebula", 300), hosts)

    def have_applied_the_same() -> bool:
        query = "SELECT MAX(log_index) FROM logdb; SELECT MAX(log_index) FROM logdb WHERE applied = 1"
        return len({index for host in hosts for index in sql(site, host.name, query).split()}) == 1

    def stop_together() -> bool:
        systemctl("start")
        assert wait_for(have_applied_the_same, bool, 120)
        systemctl("stop")
        return have_applied_the_same()

    assert wait_for(stop_together, bool, 600)
    machines.each(lambda host: sql(site, host.name, statements), hosts)
    systemctl("start")


def age(site: Site, full_log: bool = True) -> None:
    """Add the terminated VMs, and optionally a full Raft log."""
    model = site.power_off(site.instantiate("terminated"))
    site.call("one.vm.action", "resume", model.number)
    terminate(site, site.running(model.name))
    edit_offline(site, COPY_VM + (FILL_LOG if full_log else ""))
    site.wait_until_healthy(300)


def add_stopped_vms(site: Site) -> None:
    nodes = list(site.hosts())
    for number in range(POWERED_OFF):
        site.power_off(site.instantiate(f"off-{number}", node=nodes[number % len(nodes)]))
    for number in range(ON_HOLD):
        site.call("one.vm.allocate", f'NAME = held-{number} CPU = 1 MEMORY = 1024 DISK = [IMAGE = "{IMAGE}"]', True)
