# SPDX-License-Identifier: Apache-2.0
"""Surveys and suspects on their way between hosts."""

from __future__ import annotations

import json

from ansible_collections.nebula.ha.plugins.module_utils._gray.model import (
    Disk,
    Link,
    Part,
    Path,
    Port,
    Survey,
    Suspect,
    Symptom,
)
from hypothesis import given
from hypothesis import strategies as st

SURVEY = Survey(
    5.0,
    {"management": Link("eth0", 1500, {"b": Path(0.2, 7, largest=1400)}, ports=(Port("eno1", 0.1),))},
    (Disk(1, "/dev/sdb", "S1"),),
)
KEYS = st.sampled_from(["time", "links", "disks", "interface", "mtu", "paths", "hosts", "loss", "osd"])
JSON = st.recursive(
    st.none() | st.floats() | st.sampled_from(["", "x", "1"]),
    lambda one: st.lists(one) | st.dictionaries(KEYS, one),
    max_leaves=4,
)


def test_survey_survives_json():
    assert Survey.parse(json.loads(json.dumps(SURVEY.as_dict()))) == SURVEY


def test_earlier_agent_has_no_survey():
    assert Survey.parse({}) is None


@given(KEYS, JSON)
def test_malformed_survey_raises_no_error(key, value):
    assert isinstance(Survey.parse({**SURVEY.as_dict(), key: value}), (Survey, type(None)))


def test_suspect_survives_json():
    suspect = Suspect(
        Part.DISK, ("a",), Symptom.SLOW, disk=SURVEY.disks[0], peers_ms=3.0, ports=(Port("eno1"),), proven=("storage",)
    )
    assert Suspect.from_dict(json.loads(json.dumps(suspect.as_dict()))) == suspect
