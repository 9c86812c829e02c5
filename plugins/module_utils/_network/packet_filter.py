# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse a host's third-party firewalls and determine whether they definitely drop a packet. No I/O.

iptables-save supplies the rules of ufw and iptables, and nft's JSON output those of firewalld and nftables. Both are
converted to filters: dicts with a base chain and the chains reachable from it. An unsupported condition may or may
not match, so its rule counts if it accepts and is ignored if it drops.
"""

from __future__ import annotations

import ipaddress
import json
import shlex
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from fnmatch import fnmatchcase
from typing import Any

# A rule has conditions as (key, negated, values) under "if", an action under "do" and a target chain under "to".
Rule = dict[str, Any]
Chains = dict[str, list[Rule]]

OWN_TABLE_PREFIX = "nebula_ha_"
# OpenNebula's chains for security groups, which can have thousands of rules.
SECURITY_GROUPS = ("opennebula", "one-")
HOOKS = ("input", "forward", "output")
FAMILIES = {"ip": (4,), "ip6": (6,), "inet": (4, 6)}
VRRP = "112"
UNKNOWN = ["unknown", False, []]
# A packet queued to user space may be accepted there.
_TARGETS = {"ACCEPT": "accept", "NFQUEUE": "accept", "DROP": "drop", "REJECT": "drop", "RETURN": "return"}
_OPTIONS = {
    "-s": "source",
    "-p": "protocol",
    "-i": "interface",
    "-o": "interface",
    "--dport": "port",
    "--dports": "port",
    "--ctstate": "state",
    "--state": "state",
    "--dst-type": "destination",
}
_NO_CONDITIONS = ("-m", "--comment")
_VERDICTS = {"accept": "accept", "queue": "accept", "drop": "drop", "reject": "drop", "return": "return"}
_NO_CONDITION_STATEMENTS = ("counter", "log", "comment", "mangle")


@dataclass(frozen=True)
class Packet:
    """The first packet of a connection. A `source` of None means any client."""

    version: int
    source: str | None
    protocol: str
    port: int | None
    # The bridge that the packet crosses. None means any interface but the loopback.
    bridge: str | None = None


def foreign_filters(saved: Sequence[str], ruleset: str, hooks: Sequence[str] = ("input",)) -> list[dict[str, Any]]:
    """Return the filters that can drop packets, from iptables-save, ip6tables-save and `nft --json list ruleset`."""
    found: list[dict[str, Any]] = []
    for family, text in zip(("ip", "ip6"), saved, strict=False):
        found += _parse_iptables_filters(family, text)
    # Rules of iptables-nft appear in both outputs, but nft cannot decode their conditions.
    known = {(item["family"], item["table"]) for item in found if item.pop("shared")}
    found += [item for item in _nft_filters(ruleset) if (item["family"], item["table"]) not in known]
    return [item for item in found if item["hook"] in hooks and _can_drop(item)]


def _can_drop(item: Mapping[str, Any]) -> bool:
    return item["policy"] == "drop" or any(rule["do"] == "drop" for rules in item["chains"].values() for rule in rules)


def _reachable(chains: Chains, start: str) -> Chains:
    """Return the chains reachable from `start`."""
    found: Chains = {}
    pending = [start]
    while pending:
        name = pending.pop()
        if name not in found:
            found[name] = chains.get(name, [])
            pending += [rule["to"] for rule in found[name] if rule["to"]]
    return found


def _parse_iptables_filters(family: str, text: str) -> Iterator[dict[str, Any]]:
    """Yield a filter for each chain on one of HOOKS in the output of iptables-save."""
    shared = "(nf_tables)" in text.split("\n", 1)[0]
    table, policies, chains = "", {}, {}  # type: str, dict[str, str], Chains
    for line in text.splitlines():
        if line.startswith("*"):
            table, policies, chains = line[1:].strip(), {}, {}
        elif line.startswith(tuple(f":{hook.upper()} " for hook in HOOKS)):
            name, policy = line[1:].split()[:2]
            policies[name] = policy.lower()
        elif line.startswith("-A ") and not line[3:].startswith(SECURITY_GROUPS):
            _add, name, *words = shlex.split(line)
            chains.setdefault(name, []).append(_parse_iptables_rule(words))
        elif line == "COMMIT" and table != "nat":
            for entry, policy in policies.items():
                yield {
                    "name": "ufw" if any(name.startswith("ufw") for name in chains) else "iptables",
                    "family": family,
                    "table": table,
                    "hook": entry.lower(),
                    "entry": entry,
                    "policy": policy,
                    "chains": _reachable(chains, entry),
                    "shared": shared,
                }


def _parse_iptables_rule(words: list[str]) -> Rule:
    conditions: list[Any] = []
    negated = False
    while words:
        option = words.pop(0)
        if option == "!":
            negated = True
            continue
        values = []
        while words and words[0] != "!" and not words[0].startswith("-"):
            values.append(words.pop(0))
        if option in ("-j", "-g"):
            target = values[0] if values else ""
            if target in _TARGETS:
                return {"if": conditions, "do": _TARGETS[target], "to": ""}
            return {"if": conditions, "do": {"-j": "jump", "-g": "goto"}[option], "to": target}
        if option in _OPTIONS and len(values) == 1:
            # iptables writes port ranges as 5900:5999. Convert only ports, because IPv6 addresses have colons too.
            text = values[0].replace(":", "-") if _OPTIONS[option] == "port" else values[0]
            conditions.append([_OPTIONS[option], negated, text.split(",")])
        elif option not in _NO_CONDITIONS:
            conditions.append(UNKNOWN)
        negated = False
    return {"if": conditions, "do": "nothing", "to": ""}


def _nft_filters(ruleset: str) -> Iterator[dict[str, Any]]:
    """Yield a filter for each nftables chain on one of HOOKS, except this collection's own."""
    try:
        items = json.loads(ruleset)["nftables"]
    except (ValueError, KeyError, TypeError):
        return
    tables: dict[tuple[str, str], Chains] = {}
    sets: dict[tuple[str, str, str], Any] = {}
    for item in items:
        for kind in ("set", "map"):
            if kind in item:
                one = item[kind]
                sets[one["family"], one["table"], "@" + one["name"]] = one.get("elem", [])
    for item in items:
        if "rule" in item:
            rule = item["rule"]
            place = (rule["family"], rule["table"])
            named = {name: elements for (*where, name), elements in sets.items() if tuple(where) == place}
            rules = tables.setdefault(place, {}).setdefault(rule["chain"], [])
            rules += _nft_rules(rule.get("expr", []), named)
    for item in items:
        chain = item.get("chain", {})
        if chain.get("type") != "filter" or chain.get("hook") not in HOOKS or chain["family"] not in FAMILIES:
            continue
        if not chain["table"].startswith(OWN_TABLE_PREFIX):
            yield {
                "name": "firewalld" if chain["table"] == "firewalld" else "nftables",
                "family": chain["family"],
                "table": chain["table"],
                "hook": chain["hook"],
                "entry": chain["name"],
                "policy": chain.get("policy", "accept"),
                "chains": _reachable(tables.get((chain["family"], chain["table"]), {}), chain["name"]),
            }


def _nft_rules(statements: Sequence[Mapping[str, Any]], sets: Mapping[str, Any]) -> Iterator[Rule]:
    """Convert an nftables rule. A verdict map yields one rule per element."""
    conditions: list[Any] = []
    for kind, argument in (item for statement in statements for item in statement.items()):
        if kind == "match":
            conditions += _nft_conditions(argument["left"], argument["op"], argument["right"], sets)
        elif kind == "vmap":
            data = argument["data"]
            elements = sets.get(data, []) if isinstance(data, str) else data.get("set", [])
            for value, verdict in elements:
                yield {"if": conditions + _nft_conditions(argument["key"], "==", value, sets), **_nft_verdict(verdict)}
            return
        elif kind in _VERDICTS or kind in ("jump", "goto"):
            yield {"if": conditions, **_nft_verdict({kind: argument})}
            return
        elif kind not in _NO_CONDITION_STATEMENTS:
            conditions.append(UNKNOWN)


def _nft_verdict(verdict: Mapping[str, Any]) -> Rule:
    kind, argument = next(iter(verdict.items()))
    return {"do": _VERDICTS.get(kind, kind), "to": argument["target"] if kind in ("jump", "goto") else ""}


def _nft_conditions(left: Any, operator: str, right: Any, sets: Mapping[str, Any]) -> list[Any]:
    """Convert a match to conditions, including the protocol that its header field implies."""
    values = _nft_values(right, sets)
    key = _nft_key(left)
    known = bool(key) and values is not None and operator in ("==", "!=", "in")
    found: list[Any] = [[key, operator == "!=", values] if known else UNKNOWN]
    protocol = left.get("payload", {}).get("protocol") if isinstance(left, dict) else None
    if protocol in FAMILIES:
        found.append(["family", False, [f"ipv{FAMILIES[protocol][0]}"]])
    elif protocol and protocol != "th":
        found.append(["protocol", False, [protocol]])
    return found


def _nft_key(left: Any) -> str:
    if not isinstance(left, dict):
        return ""
    payload, meta = left.get("payload", {}), left.get("meta", {}).get("key")
    if payload.get("field") == "dport":
        return "port"
    if payload.get("field") == "saddr" and payload["protocol"] in FAMILIES:
        return "source"
    if (payload.get("protocol"), payload.get("field")) == ("ip", "protocol"):
        return "protocol"
    if meta in ("iif", "iifname", "oif", "oifname"):
        return "interface"
    if left.get("ct", {}).get("key") in ("state", "status"):
        return str(left["ct"]["key"])
    return {"l4proto": "protocol", "nfproto": "family"}.get(meta, "")


def _nft_values(right: Any, sets: Mapping[str, Any]) -> list[str] | None:
    """Convert the right-hand side of a match to strings. Return None if it is unsupported."""
    if isinstance(right, str) and right.startswith("@"):
        right = sets.get(right)
    if isinstance(right, dict) and "set" in right:
        right = right["set"]
    values = [_nft_value(value) for value in (right if isinstance(right, list) else [right])]
    known = [value for value in values if value is not None]
    return known if len(known) == len(values) else None


def _nft_value(value: Any) -> str | None:
    if isinstance(value, dict) and "elem" in value:
        return _nft_value(value["elem"]["val"])
    if isinstance(value, dict) and "prefix" in value:
        return f"{value['prefix']['addr']}/{value['prefix']['len']}"
    if isinstance(value, dict) and "range" in value:
        return "-".join(str(end) for end in value["range"])
    return str(value) if isinstance(value, (str, int)) else None


def drops(item: Mapping[str, Any], packet: Packet) -> bool:
    """Return whether a filter definitely drops a packet."""
    if packet.version not in FAMILIES[item["family"]]:
        return False
    return (_evaluate_chain(item["chains"], item["entry"], packet) or item["policy"]) == "drop"


def _evaluate_chain(chains: Mapping[str, Sequence[Rule]], name: str, packet: Packet) -> str:
    """Evaluate a chain for a packet. Return "accept", "drop", or an empty string if there is no verdict."""
    left = False
    for rule in chains[name]:
        met = [_evaluate_condition(key, negated, values, packet) for key, negated, values in rule["if"]]
        if False in met:
            continue
        certain = None not in met
        verdict = rule["do"]
        if verdict in ("jump", "goto"):
            verdict = _evaluate_chain(chains, rule["to"], packet) or ("return" if rule["do"] == "goto" else "")
        if verdict == "accept":
            return "accept"
        if verdict == "return":
            if certain:
                return ""
            left = True
        if verdict == "drop" and certain:
            return "" if left else "drop"
    return ""


def _evaluate_condition(key: str, negated: bool, values: Sequence[str], packet: Packet) -> bool | None:
    """Evaluate a condition for a packet. Return None if the result is unknown."""
    found = _match_condition(key, values, packet)
    return None if found is None else found != negated


def _match_condition(key: str, values: Sequence[str], packet: Packet) -> bool | None:
    if key == "source":
        return None if packet.source is None else any(_contains_address(value, packet.source) for value in values)
    if key == "protocol":
        return packet.protocol in values or (packet.protocol == "vrrp" and VRRP in values)
    if key == "port":
        return packet.port is not None and any(_contains_port(value, packet.port) for value in values)
    if key == "state":
        return "new" in [value.lower() for value in values]
    if key == "status":
        return False  # ct status matches only existing or redirected connections
    if key == "family":
        return f"ipv{packet.version}" in values
    if key == "interface":
        return _match_interface(values, packet.bridge)
    if key == "destination":
        return "LOCAL" in values
    return None


def _match_interface(values: Sequence[str], bridge: str | None) -> bool | None:
    if bridge is None:
        return False if list(values) == ["lo"] else None
    # iptables writes the wildcard as +.
    return any(fnmatchcase(bridge, value.replace("+", "*")) for value in values)


def _contains_address(value: str, source: str) -> bool:
    """Return whether an address, network or address range contains `source`."""
    address = ipaddress.ip_address(source)
    try:
        first, dash, last = value.partition("-")
        if dash:
            low, high = ipaddress.ip_address(first), ipaddress.ip_address(last)
            return low.version == address.version and int(low) <= int(address) <= int(high)
        return address in ipaddress.ip_network(value, strict=False)
    except ValueError:
        return False


def _contains_port(value: str, port: int) -> bool:
    first, _dash, last = value.partition("-")
    return first.isdigit() and int(first) <= port <= int(last or first)
