# SPDX-License-Identifier: Apache-2.0
"""Resources and settings as people type them: each mistake is named, and its advice works."""

import random
import re
from pathlib import Path

import pytest
import yaml
from ansible.parsing.dataloader import DataLoader
from ansible_collections.nebula.ha.plugins.action.preflight_inventory import open_typed_text
from ansible_collections.nebula.ha.plugins.module_utils._opennebula import oned_conf
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.inventory import collect_inventory_warnings

from .inventories import NAMES, hosts, list_errors

ROOT = Path(__file__).resolve().parents[5]
RULE = "one_security_groups: {web: {RULE: {RULE_TYPE: inbound, PROTOCOL: %s}}}"
TCP = RULE % "TCP, %s"
ONED, MONITORD, KVM = (f"one_{name}_settings: {{%s}}" for name in ("oned", "monitord", "kvm"))
GROUP, USER, NETWORK, TEMPLATE = (
    f"one_{kind}: {{own: {{%s}}}}" for kind in ("groups", "users", "networks", "templates")
)
ACCOUNT = """VM_USE_OPERATIONS: reboot, VM_MANAGE_OPERATIONS: stop, VM_ADMIN_OPERATIONS: migrate, LABELS: a,
    FIREEDGE: {DEFAULT_VIEW: user, LANG: de}, SUNSTONE: {VIEWS: user},
    OPENNEBULA: {DEFAULT_IMAGE_PERSISTENT: YES, DEFAULT_IMAGE_PERSISTENT_NEW: NO, API_LIST_ORDER: ASC}"""


def review_values(values):
    hostvars, groups = hosts(**values), {"frontends": NAMES}
    usual = collect_inventory_warnings(groups, hosts())
    warnings = [one for one in collect_inventory_warnings(groups, hostvars) if one not in usual]
    return [finding.sentence for finding in list_errors(hostvars)], warnings


@pytest.fixture
def review(tmp_path):
    """Return the errors and the warnings for the text of a file."""

    def run(content):
        (tmp_path / "cloud.yml").write_text(content)
        loader = DataLoader()
        values, text = loader.load_from_file(str(tmp_path / "cloud.yml")), open_typed_text(loader)
        text.check(values)
        errors, warnings = review_values(values)
        return errors + [one.sentence for one in text.errors], warnings + [one.sentence for one in text.warnings]

    return run


@pytest.mark.parametrize(
    ("frame", "typed", "advice", "corrected"),
    [
        (TCP, "RANGE: 20:21", "line 1); put it in quotes", "RANGE: '20:21'"),
        (f"\ufeff{TCP}\r\n", "RANGE: [443, &ftp 20:21]", "base 60", "RANGE: [443, '20:21']"),
        (TCP, "IP: 0.0.0.0", "write IP: 0.0.0.0/0", "IP: 0.0.0.0/0"),
        (TCP, "IP: 0.0.0.0, SIZE: 0", "0.0.0.0/0 without SIZE", "IP: 0.0.0.0/0"),
        (TCP, "IP: '2001:db8::/64'", "/97", "IP: '2001:db8::/97'"),
        (RULE, "ICMP, ICMP_TYPE: -1", "remove ICMP_TYPE", "ICMP"),
        (RULE, "ICMP, RANGE: 1-65535", "remove RANGE", "ICMP"),
        (NETWORK, "VLAN_ID: 020", "base 8", "VLAN_ID: '020'"),
        (NETWORK, "SECURITY_GROUPS: web,ssh", "whole value in quotes", "SECURITY_GROUPS: 'web,ssh'"),
        (TEMPLATE, "PCI: {VENDOR: 0x10de}", "base 16", "PCI: {VENDOR: '0x10de'}"),
        (TEMPLATE, "GRAPHICS: {KEYMAP: no}", "in quotes", "GRAPHICS: {KEYMAP: 'no'}"),
        ("one_groups: {%s: {}}", "no", "in quotes", "'no'"),
        (GROUP, "VM_QUOTA: 10", "write QUOTA: {VMS: 10}", "QUOTA: {VMS: 10}"),
        (GROUP, "NETWORK: {ID: 0, LEASES: 1}", "NETWORK_QUOTA: {its name:", "NETWORK_QUOTA: {lan: {LEASES: 1}}"),
        (GROUP, "QUOTA: {CPU: 1}, VM: {VMS: 1}", "merge", "QUOTA: {CPU: 1, VMS: 1}"),
        (
            f"{GROUP % 'QUOTA: {GPU: 1, RUNNING_VCPU: 16}'}\n{ONED}",
            "QUOTA_VM_ATTRIBUTE: GPU",
            "QUOTA_VM_ATTRIBUTE: [GPU, VCPU]",
            "QUOTA_VM_ATTRIBUTE: [GPU, VCPU]",
        ),
        (ONED, "SESSION_EXPIRATION_TIME: 15m", "write 900", "SESSION_EXPIRATION_TIME: 900"),
        (ONED, "MANAGER_TIMER: 0.5", "number of seconds", "MANAGER_TIMER: 1"),
        (ONED, "LIVE_RESCHEDS: yes", "write 1", "LIVE_RESCHEDS: 1"),
        (ONED, "RPC_LOG: 'true'", "write YES", "RPC_LOG: YES"),
        (ONED, "AUTH_MAD: {AUTHN: ssh,x509}", "whole value in quotes", "AUTH_MAD: {AUTHN: 'ssh,x509'}"),
        (MONITORD, "PROBES_PERIOD: {EXEC_VM: null}", "number of seconds", "PROBES_PERIOD: {EXEC_VM: 5}"),
        (KVM, "CPU_MODEL: host-passthrough", "FEATURES, MODEL", "CPU_MODEL: {MODEL: host-passthrough}"),
        (KVM, "RAW: {DATA: <devices/>}", "write RAW: value", "RAW: <devices/>"),
        (KVM, "DISK: {DISCARD: on}", "write unmap", "DISK: {DISCARD: unmap}"),
    ],
)
def test_advice_of_a_refusal_works(review, frame, typed, advice, corrected):
    (error,), _warnings = review(frame % typed)
    assert advice in error
    assert review(frame % corrected) == ([], [])


@pytest.mark.parametrize(
    ("frame", "typed", "advice", "corrected"),
    [
        (NETWORK % "%s: 24", "NETMASK", "write NETWORK_MASK", "NETWORK_MASK"),
        (NETWORK % "%s: web", "SECURITY_GROUP", "write SECURITY_GROUPS", "SECURITY_GROUPS"),
        (TEMPLATE % "%s: false", "NEBULA_FAILOVER", "write NEBULA_HA_FAILOVER", "NEBULA_HA_FAILOVER"),
        (TEMPLATE % "NIC: {%s: auto}", "NETWROK_MODE", "write NETWORK_MODE", "NETWORK_MODE"),
        (TEMPLATE % "%s: 2", "vcpus", "write VCPU", "VCPU"),
        (TEMPLATE, "SSH_PUBLIC_KEY: k", "below CONTEXT", "CONTEXT: {SSH_PUBLIC_KEY: k}"),
        (TEMPLATE, "CONTEXT: {NEBULA_HA_BACKUP: no}", "out of CONTEXT", "NEBULA_HA_BACKUP: no"),
        (TEMPLATE, "DISK: debian", "DISK: {KEY: value}", "DISK: {IMAGE: debian}"),
        (TEMPLATE % "RELEASE: %s", "22.10", "in quotes", "'22.10'"),
        (GROUP % "%s: {VMS: 1}", "VM_QUOTAS", "write VM_QUOTA", "VM_QUOTA"),
        (USER, "READ_ONLY: true", "GROUPS: [nebula-ha-viewers]", "GROUPS: [nebula-ha-viewers]"),
        (GROUP, "READ_ONLY: true", "GROUPS: [nebula-ha-viewers]", ""),
        (GROUP % "%s: physics", "DEPARTMENT", "as DESCRIPTION", "DESCRIPTION"),
        (GROUP, "OPENNEBULA: {MAX_VMS: 1}", "remove it", "OPENNEBULA: {API_LIST_ORDER: ASC}"),
        ("one_%s: {own: {SSH_PUBLIC_KEY: k}}", "groups", "move it to one_users", "users"),
        (ONED % "%s: 60", "SESSION_EXPIRATION", "write SESSION_EXPIRATION_TIME", "SESSION_EXPIRATION_TIME"),
        ("one_%s_settings: {VM_MONITORING_EXPIRATION_TIME: 0}", "oned", "to one_monitord_settings", "monitord"),
        (TCP, "IP: 0.0.0.0/0, RANGE: 1-65535", "remove RANGE", "IP: 0.0.0.0/0"),
    ],
)
def test_advice_of_a_warning_works(review, frame, typed, advice, corrected):
    errors, (warning,) = review(frame % typed)
    assert not errors and advice in warning
    assert review(frame % corrected) == ([], [])


@pytest.mark.parametrize(
    "content",
    [
        TCP % "RANGE: 1221",
        TEMPLATE % "CPU: 0.50, MEMORY: 16_384, MEMORY_COST: 0.00001, LOGO: , COST_CENTER: 7, OWNER: a, ROLE: db",
        TEMPLATE % "USERNAME: a, USER_INPUTS: {PASSWORD2: M|password}, CONTEXT: {PASSWORD2: b, USERNAME: $USERNAME}",
        f"{NETWORK % 'VLAN: blue'}\n{ONED % 'INHERIT_VNET_ATTR: VLAN'}",
        GROUP % f"{ACCOUNT}, GROUP_DN: 'cn=a', SAML_GROUP: a, DEFAULT_VDC: true, DATASTORES: [], ADMINS: []",
        USER % f"{ACCOUNT}, SSH_PUBLIC_KEY: k, UMASK: '077', TOKEN_PASSWORD: t, PASSWORD: p, ENABLED: false",
        USER % "MAIL: a" + "\n" + TEMPLATE % "CONTEXT: {MAIL: '$USER[mail]'}",
        f"{USER % 'API_KEY: a'}\n{ONED % 'USER_ENCRYPTED_ATTR: API_KEY'}",
        "one_groups: {red: {}, green, blue}",
        ONED % "LIVE_RESCHEDS: false, SESSION_EXPIRATION_TIME: 900.0",
        ONED % "OWN: 15m, RPC_LOG: 0, TIMEOUT: null, DRS_INTERVAL: -1, QUOTA_VM_ATTRIBUTE: null",
    ],
)
def test_valid_and_deliberate_attributes_pass_without_a_message(review, content):
    assert review(content) == ([], [])


def test_accounts_of_the_manual_and_the_example_inventories_have_no_ignored_key():
    pages = [*ROOT.glob("*.md"), *ROOT.glob("docs/*.md"), *ROOT.glob("roles/*/README.md")]
    texts = [block for page in pages for block in re.findall(r"(?s)```yaml\n(.*?)```", page.read_text())]
    texts += [path.read_text() for path in ROOT.glob("inventories/*/group_vars/all/cloud.yml")]
    examples = [yaml.safe_load(text) for text in texts if re.search(r"(?m)^ *one_(groups|users):", text)]
    assert len(examples) >= 3
    for example in examples:
        _errors, warnings = review_values({key: example.get(key, {}) for key in ("one_groups", "one_users")})
        assert not [one for one in warnings if "free attribute" in one]


@pytest.mark.parametrize(
    ("content", "fix"),
    [
        ("one_groups: {nebula-ha-viewers: {TEMPLATES: [small]}}", "remove that"),
        (USER % "GROUPS: [red, nebula-ha-viewers]", "a separate user"),
    ],
)
def test_viewers_get_no_other_rights(review, content, fix):
    (error,), _warnings = review(content)
    assert fix in error


@pytest.mark.parametrize("series", ["6.10", "7.4"])
def test_defaults_of_oned_pass_without_a_message(series):
    text = (ROOT / f"lab/standin/packages/payload/opennebula@{series}/etc/one/oned.conf").read_text()
    settings = {
        entry.name: {item.key: item.value for item in entry.items} if entry.is_vector else entry.value
        for entry in oned_conf.parse(text)
    }
    assert "SESSION_EXPIRATION_TIME" in settings
    assert review_values({"one_oned_settings": settings}) == ([], [])


def test_any_number_is_kept_as_typed_or_reported(review):
    chance = random.Random(1)
    typed = ["".join(chance.choices("00127:.x", k=chance.randint(0, 4))) + chance.choice("019") for _ in range(300)]
    content = "one_templates:\n  own:\n" + "".join(f"    K{n}: {text}\n" for n, text in enumerate(typed))
    messages, values = str(review(content)), DataLoader().load(content)["one_templates"]["own"]
    for n, text in enumerate(typed):
        assert (f"own/K{n} " in messages) == (str(values[f"K{n}"]) != text), text


def test_changed_password_is_reported_without_any_part_of_it(review):
    errors, _warnings = review(TEMPLATE % "CONTEXT: {PASSWORD: madeup,syllables}, GRAPHICS: {PASSWD: 07654321}")
    assert len(errors) == 2
    assert not any(part in str(errors) for part in ("madeup", "syllables", "7654321", str(0o7654321)))
