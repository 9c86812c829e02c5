# SPDX-License-Identifier: Apache-2.0
"""Staged settings take effect only when applied, and leave nothing behind when they are removed."""

from __future__ import annotations

import random
from typing import Any

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._opennebula import oned_conf, staging
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.overrides import Address, read_settings

TEXT = """\
# packaged
UMASK = 177 # comment
LOG = [
  SYSTEM = "file",
  level  = 3
]
OPTIONS = "
  <a b=\\"c\\"/>"
VM_MAD = [ NAME = "kvm", ARGUMENTS = "-t 15" ]
VM_MAD = [ NAME = "lxc", ARGUMENTS = "-t 1" ]
X_ATTR = "A"
X_ATTR = "B/C"
"""
PATHS = [
    "UMASK",
    "OPTIONS",
    "NEW",
    "LOG/LEVEL",
    "LOG/SYSTEM",
    "LOG/NEW",
    "V/A",
    "V/B",
    "VM_MAD[kvm]/ARGUMENTS",
    "VM_MAD[own]/A",
]
VALUES = ["0", "", 'say "a", b ] # c', "two\nlines", "{{ é }}", None]


def deploy(text: str, given: dict[str, Any]) -> str:
    return str(staging.confirm(staging.apply(staging.stage(text, read_settings(given)))))


def test_every_kind_of_setting_is_written_and_its_removal_restores_the_file() -> None:
    given = {"UMASK": 1, "OPTIONS": "", "LOG": {"LEVEL": 5}, "X_ATTR": ["A", "D"], "VM_MAD": [{"NAME": "own", "A": 1}]}
    after = deploy(TEXT, given)
    assert [line for line in oned_conf.changes(TEXT, after) if not line.startswith("OPTIONS")] == [
        "LOG/LEVEL: 3 -> 5",
        "UMASK: 177 -> 1",
        "VM_MAD[own]/A: added 1",
        "VM_MAD[own]/NAME: added own",
        "X_ATTR[D]: added D",
    ]
    assert deploy(after, {}) == TEXT


@pytest.mark.parametrize("seed", range(20))
def test_random_changes_converge_roll_back_and_end_at_the_original(seed: int) -> None:
    generator, text = random.Random(seed), TEXT
    for _round in range(5):
        given: dict[str, Any] = {path: generator.choice(VALUES) for path in generator.sample(PATHS, 5)}
        given.update(generator.choice([{}, {"X_ATTR": ["A", "D"]}, {"X_ATTR[B/C]": None}]))
        wanted = read_settings(given)
        staged = staging.stage(text, wanted)
        assert not staging.affects_oned(text, staged)
        assert staging.stage(staged, wanted) == staged
        assert oned_conf.changes(text, staging.roll_back(staging.apply(staged))) == []
        text = deploy(text, given)
        assert oned_conf.changes(deploy(TEXT, given), text) == []
        assert staging.stage(text, wanted) == text
        assert staging.list_pending(text) == []
    text = deploy(text, {})
    assert oned_conf.changes(TEXT, text) == []
    assert oned_conf.RECORD_PREFIX not in text


def test_setting_that_has_become_managed_is_not_restored() -> None:
    text = staging.stage(deploy(TEXT, {"UMASK": 1}), {}, [Address("UMASK")])
    assert text == TEXT.replace("177", '"1"')


@pytest.mark.parametrize(
    ("given", "message"), [({"LOG": 5}, "a mapping of its keys"), ({"UMASK/A": 5}, "a single value")]
)
def test_setting_of_the_wrong_form_is_rejected_when_staged(given: dict[str, Any], message: str) -> None:
    with pytest.raises(oned_conf.ConfError, match=message):
        staging.stage(TEXT, read_settings(given))


@pytest.mark.parametrize("earlier", [{}, {"QUOTA_VM_ATTRIBUTE": "VCPU"}, {"QUOTA_VM_ATTRIBUTE": "GPU"}])
def test_each_quota_attribute_gets_a_line_also_after_an_earlier_release(earlier: dict[str, str]) -> None:
    given = {"QUOTA_VM_ATTRIBUTE": ["VCPU", "license"]}
    after = deploy(staging.confirm(staging.apply(staging.stage(TEXT, earlier))), given)
    assert sorted(entry.value for entry in oned_conf.parse(after) if entry.name in given) == ["LICENSE", "VCPU"]
    assert deploy(after, given) == after
    assert oned_conf.changes(TEXT, deploy(after, {})) == []
