# SPDX-License-Identifier: Apache-2.0
"""The documentation: generated parts are current, and its links and commands refer to things that exist."""

from __future__ import annotations

import re
import subprocess
from fnmatch import fnmatch
from pathlib import Path

import pytest
import yaml
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight import hosts

from plugins.modules import preflight_machines
from tools import allow_list_docs, role_docs

ROOT = Path(__file__).resolve().parents[2]
LISTING = subprocess.run(["git", "ls-files", "*.md"], cwd=ROOT, capture_output=True, text=True, check=True).stdout
PAGES = [name for name in LISTING.split() if (ROOT / name).is_file()]
LINK = re.compile(r"\]\((?!https?://)([^)\s#]*)(?:#([^)\s]+))?\)")
MAKE_TARGET = re.compile(r"(?:^[$#] |`|&& )make ([a-z-]+)", re.MULTILINE)
PLAYBOOK = re.compile(r"ansible-playbook [^`\n]*?nebula\.ha\.(\w+)")
FENCED = re.compile(r"^```.*?^```\n", re.MULTILINE | re.DOTALL)
# ansible-galaxy always leaves out galaxy.yml.
UNSHIPPED = ["galaxy.yml", *yaml.safe_load((ROOT / "galaxy.yml").read_text(encoding="utf-8"))["build_ignore"]]


def read(name: str) -> str:
    return (ROOT / name).read_text(encoding="utf-8")


def anchors(page: str) -> set[str]:
    """Return a page's anchors, as GitHub derives them from the headings."""
    headings = re.findall(r"^#+ (.+)$", FENCED.sub("", page), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def find_broken_links(name: str, page: str) -> list[str]:
    """Return a page's broken links."""
    found = []
    for path, anchor in LINK.findall(FENCED.sub("", page)):
        target = (ROOT / name).parent / path if path else ROOT / name
        if not target.exists() or (anchor and anchor not in anchors(target.read_text(encoding="utf-8"))):
            found.append(f"{path}#{anchor}")
    return found


@pytest.mark.parametrize("name", PAGES)
def test_documentation_links_resolve(name: str) -> None:
    assert find_broken_links(name, read(name)) == []


def test_broken_link_is_detected() -> None:
    assert find_broken_links(
        "README.md", "[a](docs/none.md) [b](#nothing) [c](docs/install.md#nothing) [d](docs/install.md)"
    ) == [
        "docs/none.md#",
        "#nothing",
        "docs/install.md#nothing",
    ]


def is_shipped(path: Path) -> bool:
    """Return whether the tarball has a path. ansible-galaxy matches it, and each directory above it, with fnmatch."""
    relative = path.resolve().relative_to(ROOT)
    return not any(fnmatch(str(one), pattern) for one in (relative, *relative.parents) for pattern in UNSHIPPED)


def test_pages_in_the_tarball_link_only_to_its_files() -> None:
    links = [
        (name, path)
        for name in PAGES
        if is_shipped(ROOT / name)
        for path, _anchor in LINK.findall(FENCED.sub("", read(name)))
    ]
    assert links and not is_shipped(ROOT / "docs/../lab/README.md")
    assert [(name, path) for name, path in links if not is_shipped((ROOT / name).parent / path)] == []


def test_documented_make_targets_and_playbooks_exist() -> None:
    targets = set(re.findall(r"^([a-z-]+):", "\n".join(read(str(path)) for path in makefiles()), re.MULTILINE))
    playbooks = {path.stem for path in (ROOT / "playbooks").glob("*.yml")}
    documented_targets = {target: name for name in PAGES for target in MAKE_TARGET.findall(read(name))}
    documented_playbooks = {playbook: name for name in PAGES for playbook in PLAYBOOK.findall(read(name))}
    assert {"lab", "test", "run-tools"} <= set(documented_targets)
    assert {target: name for target, name in documented_targets.items() if target not in targets} == {}
    assert playbooks == set(documented_playbooks), "a playbook is undocumented, or a documented one does not exist"


def makefiles() -> list[Path]:
    return [ROOT / "Makefile", ROOT / "lab/lab.mk", ROOT / "tests/contract/contract.mk"]


def test_generated_reference_page_is_current() -> None:
    page = read("docs/reference.md")
    assert page == role_docs.reference(page), "docs/reference.md: run make docs"
    assert role_docs.reference("# Reference\n").count("\n`nebula.ha.") == page.count("\n`nebula.ha.") > 0


def test_documented_workarounds_match_those_in_the_code() -> None:
    page = read("docs/upstream.md")
    assert page == role_docs.upstream(page), "docs/upstream.md: run make docs"


def test_documented_allow_list_matches_the_table() -> None:
    page = read("docs/allow-list.md")
    assert page == allow_list_docs.render(page), "docs/allow-list.md: run make docs"


def test_documented_memory_and_disk_requirements_match_those_of_preflight() -> None:
    page = read("docs/install.md")
    assert page == role_docs.sizes(page), "docs/install.md: run make docs"
    defaults = yaml.safe_load(read("roles/preflight/defaults/main.yml"))
    assert (defaults["preflight_memory_mb"], defaults["preflight_disk_mb"]) == (hosts.MEMORY_MB, hosts.DISK_MB)
    options = yaml.safe_load(preflight_machines.DOCUMENTATION)["options"]
    assert (options["memory_mb"]["default"], options["disk_mb"]["default"]) == (hosts.MEMORY_MB, hosts.DISK_MB)


@pytest.mark.parametrize("inventory", role_docs.LAYOUTS, ids=lambda inventory: inventory.name)
def test_layout_diagrams_match_the_inventories(inventory: Path) -> None:
    diagram = role_docs.LAYOUTS[inventory]
    assert diagram.read_text(encoding="utf-8") == role_docs.layout(inventory), f"{diagram.name}: run make docs"
