# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The catalog of zone problems: code, severity, who repairs it, meaning and next steps. No I/O.

Health reports take their next steps from this table, and docs/health.md is generated from it. The catalog for the whole
cloud adds the entries in cloud/checks/.
"""

from __future__ import annotations

import enum
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Any


class Health(str, enum.Enum):
    """The overall health status."""

    HEALTHY = "healthy"
    DEGRADED = "degraded"
    NO_SERVICE = "no_service"

    @property
    def words(self) -> str:
        """The status as a verb phrase for messages, such as "is degraded"."""
        return "is out of service" if self is Health.NO_SERVICE else f"is {self.value}"

    @staticmethod
    def of(severities: Iterable[Severity]) -> Health:
        """Return the overall status for problems of the given severities."""
        found = set(severities)
        if Severity.FATAL in found:
            return Health.NO_SERVICE
        return Health.DEGRADED if Severity.WARNING in found else Health.HEALTHY


class Severity(str, enum.Enum):
    """The effect of a problem on the overall health status."""

    FATAL = "fatal"
    WARNING = "warning"
    ADVICE = "advice"


class Repair(str, enum.Enum):
    """Who repairs a problem.

    Hardware, network and storage faults and decisions need an operator. Any other problem is a deviation from the
    declared state, which a playbook repairs.
    """

    RUN = "nebula.ha.recover"
    YOU = "you"


@dataclass(frozen=True)
class Kind:
    """An entry in the problem catalog. The check that reports the problem selects one of its `steps`.

    - `meaning`: a full sentence for zone problems, a short phrase about the host for cloud problems.
    - `down`: the affected component is out of service, not just degraded.
    - `after`: codes that make this problem redundant when the same host has one of them.
    """

    severity: Severity
    repair: Repair
    meaning: str
    steps: tuple[str, ...]
    down: bool = False
    after: tuple[str, ...] = ()


def row(
    severity: Severity, repair: Repair, meaning: str, *steps: str, down: bool = False, after: Sequence[str] = ()
) -> Kind:
    """Build an entry of the problem catalog."""
    return Kind(severity, repair, meaning, steps, down, tuple(after))


FATAL, WARNING, ADVICE = Severity.FATAL, Severity.WARNING, Severity.ADVICE
RUN, YOU = Repair.RUN, Repair.YOU
RAISE_LIMITS = "Run nebula.ha.recover, which raises both limits and names the large objects."

# Reports list problems in this order.
KINDS: dict[str, Kind] = {
    "no_zone": row(
        FATAL,
        RUN,
        "No server returned the zone's configuration.",
        "Start oned on the front-ends, or run the check from one of them.",
    ),
    "zone_disabled": row(
        FATAL, RUN, "The zone is disabled and rejects all writes.", "Enable the zone: onezone enable {zone}"
    ),
    "no_quorum": row(
        FATAL,
        RUN,
        "Too few servers respond, or store the leader's writes, to form a quorum.",
        "Start oned on the unresponsive servers or repair the network. "
        "If they are permanently lost, run nebula.ha.recover.",
        "Repair {servers}: a write commits only when a quorum has stored it.",
    ),
    "no_leader": row(
        FATAL,
        RUN,
        "No leader is followed by a quorum.",
        "After a start, wait 15 s plus one election timeout. If there is still no leader, read /var/log/one/oned.log.",
        "Wait for one election. If there is still no leader, compare the servers' terms in /var/log/one/oned.log.",
        "Stop oned on {name}, so that the zone's servers elect a leader.",
    ),
    "leader_unable": row(
        FATAL,
        RUN,
        "The leader's database does not accept writes, but the leader does not step down.",
        "Stop oned on {name}, so that another server is elected: systemctl stop opennebula",
        "Repair the database on {name}: no other server can take over.",
    ),
    "record_refused": row(
        FATAL,
        RUN,
        "Every server's database rejects one log record, and OpenNebula before 6.10.4 applies no later record.",
        "Run nebula.ha.recover, which skips that record so that all later ones are applied.",
    ),
    "commits_stalled": row(
        FATAL,
        RUN,
        "The zone has a leader and a quorum, but commits no writes.",
        "Run nebula.ha.recover, which repairs unreadable log records, and replaces the leader if that is not enough.",
        RAISE_LIMITS,
    ),
    "two_leaders": row(
        WARNING,
        YOU,
        "A stale leader has not stepped down for a newer term, or two servers claim leadership in the same term.",
        "Repair the network between {name} and the other servers. Send it no traffic until it is a follower.",
        "Stop oned on {name}, compare SERVER_ID in both oned.conf, then rebuild it from the leader.",
    ),
    "diverged": row(
        WARNING,
        RUN,
        "A server runs in solo mode although its zone already has a Raft log, so its writes are not replicated.",
        "Stop oned on {name} immediately and rebuild it from a fresh dump of the leader.",
        "Stop oned on {name} immediately and keep a dump of its database. "
        "Then rebuild it from the other servers' leader.",
    ),
    "unfinished_bootstrap": row(
        WARNING,
        RUN,
        "The first deployment was interrupted: a server runs in solo mode, the zone lists others, "
        "and all logs are empty.",
        "Run nebula.ha.site again to resume the deployment.",
    ),
    "solo_with_others": row(
        WARNING,
        YOU,
        "A server runs in solo mode, and it is unknown whether the other servers have log records.",
        "Bring {servers} back online and check again. nebula.ha.site can continue only if no server has log records.",
    ),
    "record_skipped": row(
        WARNING,
        RUN,
        "A server skipped log records. Its index and term look correct, but its data differs from the leader's.",
        "Wait until {name} has rebuilt itself from the leader, or run nebula.ha.site. "
        "On {name}: journalctl -fu opennebula",
        "Too few complete servers run for an automatic rebuild. Start the others. Unless someone has edited a "
        "complete server's database by hand, you can also run nebula.ha.site, which copies that to {name}.",
        "Run nebula.ha.recover, which makes {name} resume applying its log.",
        "No running server is complete. Start the others, or declare one complete with the mariadb command in "
        "roles/health_agent/README.md, and then run nebula.ha.site.",
    ),
    "duplicate_server_id": row(
        WARNING,
        RUN,
        "Two servers have the same SERVER_ID.",
        "Set FEDERATION/SERVER_ID on each server to the ID that 'onezone show {zone}' lists for its endpoint.",
    ),
    "wrong_server_id": row(
        WARNING,
        RUN,
        "A server's SERVER_ID differs from the ID that the zone lists for its endpoint.",
        "On {name}, set FEDERATION/SERVER_ID = {id} in /etc/one/oned.conf and restart oned.",
    ),
    "duplicate_entry": row(
        WARNING,
        RUN,
        "The zone lists one endpoint twice.",
        "Delete the entry whose ID is not in that server's oned.conf: onezone server-del {zone} ID",
    ),
    "database_dead": row(
        WARNING,
        RUN,
        "A server's database does not respond or does not accept writes.",
        "Stop any backup tool that locks the database, and restart MariaDB if it hangs or is read-only. "
        "On {name}: systemctl status mariadb; df /var/lib/mysql",
    ),
    "disk_full": row(
        WARNING,
        YOU,
        "A server's disk is almost full, so its database is about to stop.",
        "Free space on {name} or enlarge its disk. To see the usage: df -h",
    ),
    "server_unreachable": row(
        WARNING,
        RUN,
        "A server does not report its Raft state.",
        "Check that {name} is up and oned's port is reachable, then read its /var/log/one/oned.log.",
        "oned is not running. On {name}: systemctl status opennebula",
        "Check which process listens on oned's port, and read /var/log/one/oned.log on {name}.",
        "Check 'systemctl status opennebula' and /var/log/one/oned.log on {name}.",
        down=True,
        after=("machine_unreachable",),
    ),
    "held_back": row(
        WARNING,
        YOU,
        "The start guard is delaying oned until it knows whether the server's unapplied log records were committed.",
        "Start the unresponsive front-ends or repair the network. oned on {name} then starts automatically.",
        "Wait for the election. oned on {name} starts automatically afterwards, or within a minute.",
        "Repair the fault, if one is named: the rebuild continues by itself. On {name}: journalctl -fu opennebula",
    ),
    "credentials_refused": row(
        WARNING,
        RUN,
        "A server rejects oneadmin's credentials.",
        "Copy /var/lib/one/.one from the leader to {name} and restart oned there.",
        "Compare /var/lib/one/.one with the other front-ends.",
        down=True,
    ),
    "credentials_differ": row(
        WARNING,
        RUN,
        "A server's credentials file differs from the other servers', so calls between them fail.",
        "Run nebula.ha.site, which copies the zone's /var/lib/one/.one to {name}.",
    ),
    "candidate": row(
        WARNING,
        YOU,
        "A server remains a Raft candidate and follows no leader.",
        "Wait for one election. If {name} is still a candidate, "
        "check that it reaches oned's port on the other servers.",
    ),
    "out_of_window": row(
        WARNING,
        RUN,
        "A server cannot catch up: the leader has purged the records that it needs, or its log has stalled.",
        "Rebuild {name} from a fresh dump of the leader. Waiting does not help.",
    ),
    "replication_stalled": row(
        WARNING,
        RUN,
        "A follower no longer applies the writes that the leader commits.",
        "Run nebula.ha.recover. If the problem remains, list {name} in frontend_replace_databases for one run of "
        "nebula.ha.site.",
        RAISE_LIMITS,
    ),
    "lagging": row(
        WARNING,
        YOU,
        "A follower lags behind the leader by more than the records in flight.",
        "Check again in a minute. If the index of {name} has not advanced, rebuild it from a fresh dump of the leader.",
    ),
    "no_document": row(
        WARNING,
        RUN,
        "A server reports its Raft state but cannot read the zone's configuration from its database.",
        "On {name}, read /var/log/one/oned.log and run: systemctl status mariadb",
    ),
    "version_differs": row(
        WARNING,
        YOU,
        "A server runs a different OpenNebula version.",
        "Finish the upgrade, so that all front-ends run the same version.",
    ),
    "server_missing": row(
        WARNING,
        RUN,
        "A front-end in the inventory is not a member of the zone.",
        "Run nebula.ha.site to add the server to the zone.",
        "Stop oned on {name}: a server outside the zone disrupts its elections.",
    ),
    "endpoint_unknown": row(
        WARNING,
        YOU,
        "A server of the zone is not in the inventory.",
        "Add the server to the group 'frontends', or stop its oned and delete it: onezone server-del {zone} {id}",
    ),
    "agent_silent": row(
        WARNING,
        RUN,
        "A server's oned responds but its health agent does not, so the load balancers send it no traffic.",
        "On {name}: systemctl status nebula-health-agent",
        after=("machine_unreachable",),
    ),
    "single": row(
        WARNING,
        YOU,
        "The zone has only one server.",
        "Add two more front-ends to the inventory's group 'frontends' and run nebula.ha.site.",
    ),
    "even_servers": row(
        ADVICE,
        YOU,
        "An even number of servers tolerates no more failures than one server fewer.",
        "Add a server, or remove one.",
    ),
}

# The severity of each problem code.
CODES: dict[str, Severity] = {code: kind.severity for code, kind in KINDS.items()}

# Problems that do not resolve by waiting.
LASTING = frozenset(
    {
        "record_refused",
        "duplicate_server_id",
        "wrong_server_id",
        "duplicate_entry",
        "out_of_window",
    }
)


@dataclass(frozen=True)
class Problem:
    """A detected problem: its stable code, the affected server, a message and the next step."""

    code: str
    server: str | None
    sentence: str
    next_step: str

    @property
    def severity(self) -> Severity:
        """The severity of the problem's code."""
        return CODES[self.code]

    def as_dict(self) -> dict[str, Any]:
        """Return the problem as a JSON-serializable dict."""
        return {
            "code": self.code,
            "severity": self.severity.value,
            "server": self.server,
            "sentence": self.sentence,
            "next_step": self.next_step,
        }


def problem(code: str, server: str | None, sentence: str, step: int = 0, **values: object) -> Problem:
    """Build a problem, filling `values` into the catalog's next step number `step`. `name` defaults to `server`."""
    return Problem(code, server, sentence, KINDS[code].steps[step].format(**{"name": server, **values}))


def sort_problems(problems: Sequence[Problem]) -> tuple[Problem, ...]:
    """Sort problems into report order."""
    order = {code: position for position, code in enumerate(CODES)}
    return tuple(sorted(problems, key=lambda item: order[item.code]))


def summarize(sentences: Sequence[str]) -> str:
    """Join the first two messages of a report and append the number of remaining ones."""
    more = f" ({counted(len(sentences) - 2, 'more problem')})" if len(sentences) > 2 else ""
    return " ".join(dict.fromkeys(sentences[:2])) + more


def counted(number: int, thing: str) -> str:
    """Format a count with a singular or plural noun, such as "2 records"."""
    return f"{number} {thing}{'' if number == 1 else 's'}"


def listed(names: Sequence[str]) -> str:
    """Join names as "a, b and c"."""
    return " and ".join(filter(None, [", ".join(names[:-1]), *names[-1:]]))


def plural(names: Sequence[object], one: str, several: str) -> str:
    """Choose the singular or plural form to match the number of names."""
    return one if len(names) == 1 else several
