"""Generate the files that are derived from the code, for `make docs`.

These are each role's defaults/main.yml; the tables in each role's README (variables, ports), docs/health.md (codes),
docs/upstream.md (workarounds), docs/allow-list.md and docs/reference.md (playbooks, roles, plugins); a
diagram of each inventory in docs/layouts.md; and the list of codes that the module zone_health returns.
"""

from __future__ import annotations

import re
import sys
import textwrap
from collections.abc import Mapping
from itertools import takewhile
from pathlib import Path
from typing import Any

import yaml
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader

# plugin_utils imports module_utils by the collection's name.
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / ".cache" / "collections"))

from plugins.module_utils._ceph import layout as ceph
from plugins.module_utils._health import checks, problems
from plugins.module_utils._health.cloud_evaluation import evaluate_cloud
from plugins.module_utils._health.model import PARTS, build_host, cloud_from
from plugins.module_utils._health.reports.diagram import render_diagram
from plugins.module_utils._monitoring import settings as monitoring
from plugins.module_utils._network import ports
from plugins.module_utils._opennebula.series import NEWEST, SERIES, of_every
from plugins.module_utils._opennebula.workarounds import DESIGN, TABLE
from plugins.plugin_utils._health.parts import map_host_parts
from plugins.plugin_utils._preflight.hosts import DISK_MB, MEMORY_MB
from plugins.plugin_utils._settings.role_specs import load_entry_points
from tools import allow_list_docs, role_defaults

ROOT = Path(__file__).resolve().parent.parent
HEALTH = ROOT / "docs" / "health.md"
HEALTH_CODES = ROOT / "tools" / "health_codes.yml"
ZONE_HEALTH = ROOT / "plugins" / "modules" / "zone_health.py"
REFERENCE = ROOT / "docs" / "reference.md"
INSTALL = ROOT / "docs" / "install.md"
UPSTREAM = ROOT / "docs" / "upstream.md"
# Each example inventory has a diagram in docs/layouts.md.
LAYOUTS = {
    ROOT / "inventories" / name: ROOT / "docs" / f"layout-{name}.svg"
    for name in ("compact", "example", "hyperconverged", "study")
}
LISTENS = {
    ports.ALL: "all addresses",
    ports.OWN: "`one_address`",
    ports.VIRTUAL_IP: "`one_virtual_ip`, else `one_address`",
    ports.LOOPBACK: "127.0.0.1",
    ports.YIELDING: "all addresses; `one_address` on a load balancer",
}
# A default that begins like this only passes on a cloud-wide variable or group.
CLOUD_WIDE = "the cloud's "
SEVERITIES = {"fatal": "Fatal", "warning": "Warnings", "advice": "Advice"}


def sentence(description: str | list[str]) -> str:
    """Convert an ansible-doc description to Markdown."""
    text = description if isinstance(description, str) else " ".join(description)
    return re.sub(r"\b[CVO]\(([^)]*)\)", r"`\1`", " ".join(text.split())).replace("|", "\\|")


def default(option: dict[str, Any]) -> str:
    """Format an option's default. An expression is described in words."""
    if "computed" in option:
        return sentence(option["computed"])
    if "default" not in option:
        return "required" if option.get("required") else "-"
    value = option["default"]
    text = value if isinstance(value, str) else yaml.safe_dump(value, default_flow_style=True, sort_keys=False)
    shown = " ".join(text.removesuffix("...\n").split()).replace("|", "\\|")
    return f"`{shown}`" if shown else '`""`'


def series_packages(option: dict[str, Any], role: str) -> str:
    """Name the packages of a default that reads them from the series table."""
    field = re.fullmatch(r"\{\{ '(\w+)' \| nebula\.ha\.of_series \}\}", str(option.get("default")))
    if not field:
        return ""
    series = next((series for series in SERIES.values() if series.web == role), NEWEST)
    version = next(name for name, known in SERIES.items() if known is series)
    return f" On {version}: {', '.join(f'`{package}`' for package in getattr(series, field[1]))}."


def table(role: Path) -> str:
    """Render a role's variables. One that only passes on a cloud-wide setting is described there, not again."""
    rows, inherited, parts = [], [], []
    for name, option in role_defaults.load_variables(role).items():
        value, meaning = default(option), sentence(option["description"]) + series_packages(option, role.name)
        if value.startswith(CLOUD_WIDE):
            inherited.append(f"`{name}` ({value.removeprefix(CLOUD_WIDE)})")
        else:
            rows.append(f"| `{name}` | {value} | {meaning} |")
    if rows:
        parts.append("\n".join(["| Variable | Default | Meaning |", "|---|---|---|", *rows]))
    if inherited:
        parts.append(
            "[Cloud-wide settings](../one/README.md#variables) provide the defaults of\n" + ",\n".join(inherited) + "."
        )
    return "\n\n".join(parts) or "None."


def port_number(port: ports.Port) -> str:
    if port.number is None:
        return ", ".join(port.protocols)
    last = f"-{port.last}" if port.last else ""
    variable = f" (`{port.variable}`)" if port.variable else ""
    return f"{port.number}{last}/{', '.join(port.protocols)}{variable}"


def port_table(role: Path) -> str:
    """Render the ports that a role opens. docs/networking.md has their sources, SSH and the outbound ports."""
    heading = ["| Port | Service | Listens on | For |", "|---|---|---|---|"]
    rows = [
        f"| {port_number(port)} | {port.service} | {LISTENS[port.listens]} | {port.purpose} |"
        for port in of_every("ports")
        if port.role == role.name and port.listens != ports.OUTSIDE and port.service != "sshd"
    ]
    return "\n".join([*heading, *rows]) if rows else "None."


def replaced(readme: str, heading: str, body: str) -> str:
    """Replace the body of a Markdown section, or append the section if it is missing."""
    if not re.search(rf"^{heading}$", readme, re.MULTILINE):
        return f"{readme.rstrip()}\n\n{heading}\n\n{body}\n"
    head, rest = re.split(rf"^{heading}\n", readme, maxsplit=1, flags=re.MULTILINE)
    following = re.search(r"^## ", rest, re.MULTILINE)
    tail = f"\n{rest[following.start() :]}" if following else ""
    return f"{head}{heading}\n\n{body}\n{tail}"


def rendered(readme: str, role: Path) -> str:
    """Update a README's Variables and Ports sections from the argument spec and the port table. Add no empty one."""
    for heading, body in (("## Variables", table(role)), ("## Ports", port_table(role))):
        if body != "None." or heading in readme.splitlines():
            readme = replaced(readme, heading, body)
    return readme


def code_table(meanings: Mapping[str, str]) -> str:
    """Render a table of these problem codes for each severity."""
    tables = []
    for severity, title in SEVERITIES.items():
        codes = [code for code in meanings if checks.KINDS[code].severity.value == severity]
        rows = [f"| `{code}` | {meanings[code]} |" for code in codes]
        tables.append("\n".join([f"### {title}", "", "| Code | Meaning |", "|---|---|", *rows]))
    return "\n\n".join(tables)


def health(text: str) -> str:
    """Update docs/health.md with every problem code."""
    zone = {code: kind.meaning for code, kind in problems.KINDS.items()}
    cloud = yaml.safe_load(HEALTH_CODES.read_text(encoding="utf-8"))
    if different := cloud.keys() ^ (checks.KINDS.keys() - zone.keys()):
        raise ValueError(f"Add or remove these codes in {HEALTH_CODES}: {', '.join(sorted(different))}")
    text = replaced(text, "## Zone problem codes", code_table(zone))
    return replaced(text, "## Host and service problem codes", code_table(cloud))


def returned(source: str) -> str:
    """Update the RETURN block of the module zone_health with every zone problem code."""
    indent = " " * 8
    text = f"One of {', '.join(problems.KINDS)}."
    filled = textwrap.fill(text, 120, initial_indent=indent, subsequent_indent=indent)
    return re.sub(r"^ {8}One of no_zone,[\w,\s]+\.$", filled, source, count=1, flags=re.MULTILINE)


def playbook_rows() -> list[str]:
    """List every playbook with the first sentence of its header comment, without the options."""
    rows = []
    for path in sorted((ROOT / "playbooks").glob("*.yml")):
        lines = path.read_text(encoding="utf-8").splitlines()[1:]
        said = takewhile(lambda line: line.startswith("# "), lines)
        text = re.sub(r" \(-e [^)]*\)", "", sentence([line[2:] for line in said]))
        purpose = re.split(r"[.:;](?: |$)", text)[0]
        rows.append(f"| [`nebula.ha.{path.stem}`](../playbooks/{path.name}) | {purpose} |")
    return rows


def role_links() -> str:
    """Link to every role's README."""
    return ",\n".join(
        f"[`{role.name}`](../roles/{role.name}/README.md){'' if 'main' in load_entry_points(role) else ' (internal)'}"
        for role in roles()
    )


def plugin_names(folder: str) -> str:
    """List every public plugin in a directory."""
    names = []
    for path in sorted((ROOT / "plugins" / folder).glob("*.*")):
        pattern = r'^DOCUMENTATION(?::| = r?""")\n(.*?)^(?:EXAMPLES:|""")'
        found = re.search(pattern, path.read_text(encoding="utf-8"), re.MULTILINE | re.DOTALL)
        if found and "- nebula.ha.internal" not in found[1]:
            names.append(f"`nebula.ha.{path.stem}`")
    return ",\n".join(names)


def reference(text: str) -> str:
    """Update docs/reference.md with every playbook, role and public plugin."""
    playbooks = ["| Playbook | Description |", "|---|---|", *playbook_rows()]
    text = replaced(text, "## Playbooks", "\n".join(playbooks))
    for heading, folder in (("Modules", "modules"), ("Filters", "filter"), ("Callbacks", "callback")):
        text = replaced(text, f"## {heading}", plugin_names(folder))
    return replaced(text, "## Roles", role_links())


def upstream(text: str) -> str:
    """Update docs/upstream.md with every workaround and its switch."""
    rows = []
    for row in TABLE:
        releases = "" if row.releases == "all" else f" ({row.releases})"
        switch = f"`{row.name}`" if row.name else row.switch.replace(DESIGN, "none")
        rows.append(f"| {row.number} | {row.notice}{releases} | {switch} |")
    heading = ["| | Symptom | Switch |", "|---|---|---|"]
    return replaced(text, "## Workarounds", "\n".join([*heading, *rows]))


def layout(inventory: Path) -> str:
    """Render the diagram of an inventory's cloud, without contacting any host."""
    hosts = InventoryManager(DataLoader(), [str(inventory / "hosts.yml")])
    values = yaml.safe_load((inventory / "group_vars/all/cloud.yml").read_text(encoding="utf-8"))
    named = {"floating_address": "one_virtual_ip", "share": "one_datastore_source"}
    cloud = cloud_from({key: values.get(variable) for key, variable in named.items()})
    groups = {name: [host.name for host in group.get_hosts()] for name, group in hosts.groups.items()}
    machines = [
        build_host(name, str(hosts.get_host(name).vars["ansible_host"]), parts, None)
        for name, parts in map_host_parts(groups).items()
    ]
    return render_diagram(evaluate_cloud(cloud, machines, None, now=0).as_dict())


def sizes(text: str) -> str:
    """Update docs/install.md with the minimum memory and disk space that preflight requires."""
    named = {"system": "operating system", **PARTS, "one_web_hosts": "web", "nodes": "node, without VMs"}
    on_ceph = {"system": ceph.SYSTEM_MB, **ceph.SERVICES_MB}
    rows = [
        *((named[part], memory, on_ceph.get(part, "-"), DISK_MB[part]) for part, memory in MEMORY_MB.items()),
        ("monitoring, on a front-end", monitoring.MEMORY_MB, "-", monitoring.DISK_MB),
        ("Ceph monitor, manager and metadata server", "-", ceph.MONITOR_MB, "-"),
        ("each Ceph disk", "-", f"{ceph.OSD_HEADROOM} times `one_ceph_osd_memory_mb`", "-"),
    ]
    lines = [
        "In MiB. A host needs the sum of its parts. A [Ceph host](ceph.md#requirements) must meet both memory sums.",
        "Half the disk space is for `/usr` and the rest for `/var`, of which `/var/log` needs up to 400.",
        "",
        "| Part | Memory | Memory on a Ceph host | Free disk |",
        "|---|---|---|---|",
        *(f"| {' | '.join(map(str, row))} |" for row in rows),
    ]
    return replaced(text, "## Minimum memory and disk", "\n".join(lines))


def roles() -> list[Path]:
    return sorted(path.parent.parent for path in ROOT.glob("roles/*/meta/argument_specs.yml"))


def main() -> int:
    for role in roles():
        if options := role_defaults.load_variables(role):
            (role / "defaults").mkdir(exist_ok=True)
            (role / "defaults" / "main.yml").write_text(role_defaults.render(options), encoding="utf-8")
        readme = role / "README.md"
        if readme.exists():
            readme.write_text(rendered(readme.read_text(encoding="utf-8"), role), encoding="utf-8")
    HEALTH.write_text(health(HEALTH.read_text(encoding="utf-8")), encoding="utf-8")
    ZONE_HEALTH.write_text(returned(ZONE_HEALTH.read_text(encoding="utf-8")), encoding="utf-8")
    REFERENCE.write_text(reference(REFERENCE.read_text(encoding="utf-8")), encoding="utf-8")
    INSTALL.write_text(sizes(INSTALL.read_text(encoding="utf-8")), encoding="utf-8")
    UPSTREAM.write_text(upstream(UPSTREAM.read_text(encoding="utf-8")), encoding="utf-8")
    allow_list_docs.PAGE.write_text(allow_list_docs.render(allow_list_docs.PAGE.read_text("utf-8")), encoding="utf-8")
    for inventory, picture in LAYOUTS.items():
        picture.write_text(layout(inventory), encoding="utf-8")
    return 0


if __name__ == "__main__":
    sys.exit(main())
