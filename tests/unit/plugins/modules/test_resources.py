# SPDX-License-Identifier: Apache-2.0
"""Datastores, networks, images and templates, against an in-memory oned."""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest

from lab.standin.oned.template import element, parse
from tests.support.doubles.oned import SESSION, Answering

from .conftest import Run

READY, LOCKED, ERROR = 1, 4, 5
LAN = {"vn_mad": "bridge", "BRIDGE": "br0", "AR": {"TYPE": "IP4", "IP": "192.0.2.100", "SIZE": 50}}
SMALL = {"CPU": 0.5, "MEMORY": 512, "NIC": [{"NETWORK": "lan"}, {"NETWORK": "dmz"}], "CONTEXT": {"NETWORK": True}}
TAGS = {"vn": "VNET", "image": "IMAGE", "template": "VMTEMPLATE", "datastore": "DATASTORE"}


@dataclass
class Kept:
    name: str
    attributes: list[tuple[str, str]]
    bits: str = "110000000"
    owner: int = 0
    states: list[int] = field(default_factory=lambda: [READY])
    properties: str = "<SOURCE/><RUNNING_VMS>0</RUNNING_VMS><USED_LEASES>0</USED_LEASES>"

    def document(self, number: int, tag: str) -> str:
        who = [f"{one}_{what}" for one in ("OWNER", "GROUP", "OTHER") for what in "UMA"]
        rights = "".join(f"<{name}>{bit}</{name}>" for name, bit in zip(who, self.bits, strict=True))
        state = self.states.pop(0) if len(self.states) > 1 else self.states[0]
        template = "".join(text for name, text in self.attributes if name != "AR")
        ranges = "".join(text for name, text in self.attributes if name == "AR" and state == READY)
        return (
            f"<{tag}><ID>{number}</ID><UID>{self.owner}</UID><NAME>{self.name}</NAME><STATE>{state}</STATE>"
            f"{self.properties}"
            f"<PERMISSIONS>{rights}</PERMISSIONS><TEMPLATE>{template}</TEMPLATE><AR_POOL>{ranges}</AR_POOL></{tag}>"
        )


def read(template: str) -> list[tuple[str, str]]:
    """Return a template's attributes, each as the XML that oned stores."""
    return [(name, element(name, value)) for name, value in parse(template)]


@dataclass
class Zone(Answering):
    kept: dict[str, list[Kept]] = field(default_factory=lambda: {calls: [] for calls in TAGS})
    states: tuple[int, ...] = (READY,)
    # The capacity that the datastore `default` reports, and its images.
    capacity: int = 1000
    stored: str = ""

    def _pool(self, calls: str) -> str:
        tag = TAGS[calls]
        texts = [one.document(number, tag) for number, one in enumerate(self.kept[calls])]
        return f"<{tag}_POOL>{''.join(texts)}</{tag}_POOL>"

    def _allocate(self, calls: str, template: str) -> int:
        name, attributes = parse(template)[0][1], read(template)[1:]
        self.kept[calls].append(Kept(str(name), attributes, states=list(self.states)))
        return len(self.kept[calls]) - 1

    def _update(self, calls: str, number: int, template: str, merge: int) -> int:
        assert merge == 1
        one, changed = self.kept[calls][number], read(template)
        one.attributes = [kept for kept in one.attributes if kept[0] not in dict(changed)] + changed
        return number

    def _vn_info(self, number: int, *_flags: bool) -> str:
        return self.kept["vn"][number].document(number, TAGS["vn"])

    def _image_info(self, number: int, *_flags: bool) -> str:
        return self.kept["image"][number].document(number, TAGS["image"])

    def _template_info(self, number: int, *_flags: bool) -> str:
        return self.kept["template"][number].document(number, TAGS["template"])

    def _datastore_info(self, number: int, *_flags: bool) -> str:
        if number == 1 and len(self.kept["datastore"]) < 2:
            document = Kept("default", read('DS_MAD = "fs"')).document(1, "DATASTORE")
            usage = f"<TOTAL_MB>{self.capacity}</TOTAL_MB><IMAGES>{self.stored}</IMAGES>"
            return document.replace("<NAME>", f"{usage}<NAME>")
        return self.kept["datastore"][number].document(number, TAGS["datastore"])

    def _datastore_update(self, number: int, template: str, merge: int) -> int:
        self.kept["datastore"] = [Kept("other", []), Kept("default", read(template))]
        return number

    def _vnpool_info(self, *_which: int) -> str:
        return self._pool("vn")

    def _imagepool_info(self, *_which: int) -> str:
        return self._pool("image")

    def _templatepool_info(self, *_which: int) -> str:
        return self._pool("template")

    def _vn_allocate(self, template: str, cluster: int) -> int:
        assert cluster == -1
        return self._allocate("vn", template)

    def _image_allocate(self, template: str, datastore: int, unchecked: bool) -> int:
        assert (datastore, unchecked) == (1, self.capacity == 0)
        return self._allocate("image", template)

    def _template_allocate(self, template: str) -> int:
        return self._allocate("template", template)

    def _image_delete(self, number: int) -> int:
        del self.kept["image"][number]
        return number

    def _vn_delete(self, number: int) -> int:
        del self.kept["vn"][number]
        return number

    def _vn_update(self, number: int, template: str, merge: int) -> int:
        return self._update("vn", number, template, merge)

    def _template_update(self, number: int, template: str, merge: int) -> int:
        return self._update("template", number, template, merge)

    def _vn_chmod(self, number: int, *bits: int) -> int:
        self.kept["vn"][number].bits = "".join(map(str, bits))
        return number

    def _datastorepool_info(self) -> str:
        """Unlike the other pools, this call takes no filter arguments."""
        first = "<DATASTORE><ID>1</ID><UID>0</UID><NAME>default</NAME><TEMPLATE/></DATASTORE>"
        return self._pool("datastore").replace("<DATASTORE_POOL>", f"<DATASTORE_POOL>{first}")

    def _datastore_allocate(self, template: str, cluster: int) -> int:
        assert cluster == -1
        return self._allocate("datastore", template)

    @property
    def writes(self) -> list[str]:
        return [call for call in self.calls if not call.endswith(".info")]


@pytest.fixture
def auth(tmp_path: Path) -> str:
    path = tmp_path / "one_auth"
    path.write_text(SESSION + "\n")
    return str(path)


def go(run: Run, zone: Zone, auth: str, **arguments: Any) -> dict[str, Any]:
    return run("resources", host="127.0.0.1", port=zone.port, auth_file=auth, **arguments)


def test_missing_resources_are_created_once_in_dependency_order(run: Run, auth: str) -> None:
    wanted = {"networks": {"lan": LAN}, "images": {"debian": {"PATH": "/d.qcow2"}}, "templates": {"small": SMALL}}
    with Zone() as zone:
        predicted = go(run, zone, auth, check=True, **wanted)
        assert (predicted["changed"], zone.writes) == (True, [])
        result = go(run, zone, auth, **wanted)
        assert result["made"] == ["virtual network lan", "image debian", "template small"], result
        assert zone.writes == ["vn.allocate", "image.allocate", "template.allocate"]
        assert 'AR = [ TYPE = "IP4", IP = "192.0.2.100", SIZE = "50" ]' in result["diff"][0]["after"]
        assert dict(zone.kept["template"][0].attributes)["CONTEXT"] == element("CONTEXT", {"NETWORK": "YES"})
        assert go(run, zone, auth, **wanted)["changed"] is False
        assert len(zone.writes) == 3


def test_datastore_is_created_once(run: Run, auth: str) -> None:
    with Zone() as zone:
        wanted = {"ceph": {"TYPE": "IMAGE_DS", "TM_MAD": "ceph"}}
        assert go(run, zone, auth, datastores=wanted)["made"] == ["datastore ceph"]
        assert go(run, zone, auth, datastores=wanted)["changed"] is False
        assert zone.writes == ["datastore.allocate"]


def test_only_changed_attributes_are_updated(run: Run, auth: str) -> None:
    with Zone() as zone:
        go(run, zone, auth, networks={"lan": LAN}, templates={"small": SMALL})
        zone.kept["template"][0].attributes.append(("LOGO", "<LOGO>x</LOGO>"))
        bridged = {**LAN, "BRIDGE": "br1", "PERMISSIONS": "644"}
        result = go(
            run, zone, auth, networks={"lan": bridged}, templates={"small": {**SMALL, "NIC": {"NETWORK": "lan"}}}
        )
        assert result["made"] == []
        assert result["updated"] == ["virtual network lan", "permissions of the virtual network lan", "template small"]
        assert (result["diff"][0]["before"], result["diff"][0]["after"]) == ('BRIDGE = "br0"\n', 'BRIDGE = "br1"\n')
        assert zone.kept["vn"][0].bits == "110100100"
        names = [name for name, _ in zone.kept["template"][0].attributes]
        assert (names.count("NIC"), names.count("LOGO")) == (1, 1)


def test_nic_is_compared_by_its_declared_keys(run: Run, auth: str) -> None:
    """Keys that OpenNebula has added are not a difference."""
    with Zone() as zone:
        small = {"NIC": {"NETWORK": "lan"}}
        go(run, zone, auth, templates={"small": {"NIC": {"NETWORK": "lan", "NETWORK_ID": 0}}})
        assert not go(run, zone, auth, templates={"small": small})["changed"]
        assert go(run, zone, auth, templates={"small": {"NIC": {"NETWORK": "dmz"}}})["updated"] == ["template small"]
        assert "dmz" in dict(zone.kept["template"][0].attributes)["NIC"]


def test_resource_of_another_user_is_left_alone(run: Run, auth: str) -> None:
    with Zone() as zone:
        zone.kept["template"].append(Kept("small", [], owner=2))
        assert go(run, zone, auth, templates={"small": SMALL})["made"] == ["template small"]
        assert zone.kept["template"][0].attributes == []


def test_image_is_awaited_until_ready(run: Run, auth: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("ansible_collections.nebula.ha.plugins.modules.resources.PAUSE", 0.01)
    with Zone(states=(LOCKED, LOCKED, LOCKED, READY)) as zone:
        assert not go(run, zone, auth, images={"debian": {"PATH": "/d"}})["failed"]
        assert zone.kept["image"][0].states == [READY]
    with Zone(states=(LOCKED, ERROR)) as zone:
        result = go(run, zone, auth, images={"debian": {"PATH": "/d"}})
        assert result["failed"] and "The image debian is in state ERROR" in result["msg"]
    with Zone(states=(LOCKED,)) as zone:
        result = go(run, zone, auth, images={"debian": {"PATH": "/d"}}, image_wait=0.1)
        assert result["failed"] and "waiting for the image debian" in result["msg"]


def test_a_range_is_not_added_again_while_the_driver_creates_the_network(run: Run, auth: str) -> None:
    with Zone(states=(2, 2, 2, READY)) as zone:
        assert not go(run, zone, auth, networks={"lan": LAN})["failed"]
        assert zone.writes == ["vn.allocate"]


def test_a_failed_network_is_reported_with_its_cause(run: Run, auth: str) -> None:
    with Zone() as zone:
        zone.kept["vn"].append(
            Kept("lan", read('ERROR = "no uplink"'), states=[ERROR], properties="<USED_LEASES>1</USED_LEASES>")
        )
        message = go(run, zone, auth, networks={"lan": LAN})["msg"]
        assert "no uplink" in message and "onevnet delete 0" in message


def test_an_unanswered_call_is_reported_and_not_repeated(run: Run, auth: str) -> None:
    with Zone(trouble={"vn.allocate": "lose"}) as zone:
        assert "got no response" in go(run, zone, auth, networks={"lan": LAN}, wait=0.1)["msg"]
        assert zone.writes == ["vn.allocate"]


def test_secrets_in_an_error_of_oned_are_masked(run: Run, auth: str) -> None:
    image = {"PATH": "https://me:hidden1@example.org/a?signature=hidden2", "LUKS_PASSWORD": "hidden3"}
    with Zone(trouble={"image.allocate": f"cannot open {image['PATH']} with hidden3"}) as zone:
        result = go(run, zone, auth, images={"debian": image})
        assert "cannot open https://" in result["msg"] and "hidden" not in str(result)


@pytest.mark.parametrize(
    ("wanted", "words"),
    [
        ({"networks": {"lan": "br0"}}, "networks: lan is not a mapping of attributes"),
        ({"networks": {"lan": {"PERMISSIONS": 9}}}, "three digits"),
        ({"templates": {"small": {"NIC": {"NETWORK": ["lan"]}}}}, "NETWORK of small is not a string"),
        ({"templates": {"small": {"MEM ORY": 1}}}, "small has the attribute MEM ORY"),
        ({"images": {"debian": {"DATASTORE": "fast"}}}, "no datastore fast (it has: default)"),
    ],
)
def test_invalid_declaration_fails_before_any_write(run: Run, auth: str, wanted: dict[str, Any], words: str) -> None:
    with Zone() as zone:
        result = go(run, zone, auth, **wanted)
        assert result["failed"] and words in result["msg"], result
        assert zone.writes == []


def test_an_image_is_created_before_the_first_probe_of_its_datastore(run: Run, auth: str) -> None:
    with Zone(capacity=0) as zone:
        assert go(run, zone, auth, images={"debian": {"PATH": "/d.qcow2"}})["made"] == ["image debian"]


def test_default_datastore_is_configurable(run: Run, auth: str) -> None:
    with Zone() as zone:
        result = go(run, zone, auth, images={"debian": {"PATH": "/d.qcow2"}}, default_datastore="ceph")
        assert ("no datastore ceph" in result["msg"], zone.writes) == (True, [])


@pytest.mark.parametrize("check", [False, True])
def test_only_an_empty_datastore_changes_its_driver(run: Run, auth: str, check: bool) -> None:
    wanted = {"default": {"DS_MAD": "ceph"}}
    with Zone(stored="<ID>4</ID><ID>5</ID>") as zone:
        assert "which has the images 4, 5" in go(run, zone, auth, check=check, datastores=wanted)["msg"]
        assert zone.writes == []
        zone.stored = ""
        assert go(run, zone, auth, check=check, datastores=wanted)["changed"]
        assert zone.writes == ([] if check else ["datastore.update"])


@pytest.mark.parametrize(
    "reference", [{"DISK": {"IMAGE": "debian"}}, {"CONTEXT": {"FILES_DS": '$FILE[IMAGE="debian"]'}}]
)
def test_refused_image_stops_only_the_templates_that_use_it(run: Run, auth: str, reference: dict[str, Any]) -> None:
    wanted = {"images": {"debian": {"PATH": "https://example.org/d"}}, "templates": {"vm": reference, "small": SMALL}}
    with Zone(trouble={"image.allocate": "Cannot determine Image SIZE"}) as zone:
        result = go(run, zone, auth, **wanted)
        assert (result["failed"], result["made"]) == (True, ["template small"])
        refused, skipped = result["failures"]
        assert "image debian" in refused and "Cannot determine Image SIZE" in refused
        assert skipped == "The template vm was skipped: it needs the image debian."
        assert not go(run, zone, auth, **wanted)["changed"]
        zone.trouble.clear()
        result = go(run, zone, auth, **wanted)
        assert (result["failed"], result["made"]) == (False, ["image debian", "template vm"])


def test_failed_image_does_not_stop_the_next_image(run: Run, auth: str) -> None:
    with Zone() as zone:
        result = go(run, zone, auth, images={"first": {"DATASTORE": "fast"}, "second": {"PATH": "/d"}})
        assert result["made"] == ["image second"]
        assert "of the image first" in result["msg"]


@pytest.mark.parametrize(
    ("calls", "wanted"), [("image", {"images": {"a": {"PATH": "/d"}}}), ("vn", {"networks": {"a": LAN}})]
)
def test_failed_creation_is_retried_by_the_next_run(run: Run, auth: str, calls: str, wanted: dict[str, Any]) -> None:
    with Zone(states=(ERROR,)) as zone:
        assert "Fix the cause and run this again" in go(run, zone, auth, **wanted)["msg"]
        zone.states = (READY,)
        assert go(run, zone, auth, check=True, **wanted)["changed"]
        assert not go(run, zone, auth, **wanted)["failed"]
        assert zone.writes == [f"{calls}.allocate", f"{calls}.delete", f"{calls}.allocate"]


@pytest.mark.parametrize(
    "properties", ["<SOURCE>/data</SOURCE><RUNNING_VMS>0</RUNNING_VMS>", "<SOURCE/><RUNNING_VMS>1</RUNNING_VMS>"]
)
def test_failed_image_with_data_or_vms_is_never_deleted(run: Run, auth: str, properties: str) -> None:
    with Zone() as zone:
        zone.kept["image"].append(Kept("debian", [], states=[ERROR], properties=properties))
        assert "oneimage delete 0" in go(run, zone, auth, images={"debian": {"PATH": "/d"}})["msg"]
        assert zone.writes == []
