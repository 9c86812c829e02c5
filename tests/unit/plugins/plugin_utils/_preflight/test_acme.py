# SPDX-License-Identifier: Apache-2.0
"""Validation of the ACME settings."""

import pytest
from ansible_collections.nebula.ha.plugins.module_utils._network.ports import PORTS
from ansible_collections.nebula.ha.plugins.plugin_utils._network.firewall import rules
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.acme import check_acme
from ansible_collections.nebula.ha.plugins.plugin_utils._preflight.cloud import Cloud

from .inventories import CERTIFICATE, KEY, check_cloud, full_groups

ACME = {
    "one_service_name": "cloud.example.org",
    "one_acme_directory": " https://ca.example.org/dir",
    "one_acme_email": "Ops <ops@example.org>",
    "one_acme_dns_provider": "Hetzner",
    "one_acme_dns_credentials": {"HETZNER_API_KEY": "dns-token"},
}


def test_complete_settings_are_accepted():
    assert check_cloud(full_groups(), **ACME) == []


@pytest.mark.parametrize(
    ("variable", "value", "phrase"),
    [
        ("one_acme_directory", "", "it is not set, but one_acme_email is"),
        ("one_acme_directory", "http://ca.example.org/dir", "requires HTTPS"),
        ("one_service_name", "", "needs a DNS name"),
        ("one_service_name", "192.0.2.100", "needs a DNS name"),
        ("one_acme_email", "", "account needs it"),
        ("one_acme_dns_provider", "Cloudflare", "built without it"),
        ("one_acme_dns_provider", "", "one_acme_dns_credentials is"),
        ("one_acme_dns_credentials", "HETZNER_API_KEY=dns-token", "{NAME: value}"),
        ("one_acme_dns_credentials", {"HETZNER_API_KEY=dns-token": None}, "{NAME: value}"),
        ("one_acme_dns_credentials", {"KEY": ["dns-token"]}, "KEY is not a string"),
        ("one_acme_ca", "/missing.pem", "cannot be read"),
    ],
)
def test_invalid_setting_is_named_without_the_credentials(variable, value, phrase):
    (finding,) = check_cloud(full_groups(), **{**ACME, variable: value})
    assert finding.variable == variable
    assert phrase in finding.sentence
    assert "dns-token" not in finding.sentence


@pytest.mark.parametrize(
    ("content", "valid"),
    [(b"\xef\xbb\xbf" + CERTIFICATE.replace(b"\n", b"\r\n"), True), (KEY, False), (CERTIFICATE[:-90], False)],
    ids=["saved on Windows", "a key", "truncated"],
)
def test_ca_file_must_contain_a_certificate(content, valid):
    cloud = Cloud(full_groups(), {}, {**PUBLIC, "one_acme_directory": "https://ca/dir", "one_acme_ca": "ca.pem"})
    assert (check_acme(cloud, {"ca.pem": content}) == []) is valid


def test_firewall_admits_only_the_other_balancer_to_the_certificate():
    groups, addresses = {"balancers": ["lb1", "lb2"]}, {"lb1": "192.0.2.1", "lb2": "192.0.2.2"}
    without = rules(PORTS, "lb1", groups, addresses, {})
    added = [rule for rule in rules(PORTS, "lb1", groups, addresses, ACME) if rule not in without]
    assert [(rule["ports"], rule["open"], list(rule["ip"])) for rule in added] == [("2648", False, ["192.0.2.2"])]


LETS_ENCRYPT = "https://acme-v02.api.letsencrypt.org/directory"
STAGING = "https://acme-staging-v02.api.letsencrypt.org/directory"
ZEROSSL = "https://acme.zerossl.com/v2/DV90"
URL, NAME, NAMES, PROVIDER = "one_acme_directory", "one_service_name", "balancer_acme_names", "one_acme_dns_provider"
PUBLIC = {NAME: "cloud.example.org", "one_acme_email": "ops@example.org", URL: LETS_ENCRYPT}


@pytest.mark.parametrize(
    ("given", "problem", "advice", "followed"),
    [
        ({URL: "https://acme-v02.api.letsencrypt.org/"}, "no directory", LETS_ENCRYPT, {URL: LETS_ENCRYPT}),
        ({URL: LETS_ENCRYPT.replace("v02", "v01")}, "no directory", LETS_ENCRYPT, {URL: LETS_ENCRYPT}),
        ({URL: "http://acme-staging.api.letsencrypt.org"}, "no directory", STAGING, {URL: STAGING}),
        ({URL: ZEROSSL}, "external account binding", LETS_ENCRYPT, {URL: LETS_ENCRYPT}),
        ({NAME: "cloud.internal"}, "public CA", "an internal CA", {URL: "https://ca.internal/dir"}),
        ({NAMES: ["cloud"]}, "public CA", "a public domain", {NAMES: ["local.example.org"]}),
        ({NAMES: ["*.cloud.example.org"]}, "needs DNS-01", f"set {PROVIDER}", {PROVIDER: "rfc2136"}),
        ({NAMES: ["*.example.org"], PROVIDER: "exec"}, "covers it", "list each", {NAMES: ["www.example.org"]}),
        ({NAMES: ["*.b.org", "a.b.org"], PROVIDER: "exec"}, "covers it", "remove a.b.org", {NAMES: ["*.b.org"]}),
        ({NAMES: ["https://a.example.org/"]}, "not a DNS name", "only a.example.org", {NAMES: ["a.example.org"]}),
        ({NAMES: "a.example.org"}, "not a list", "brackets", {NAMES: ["a.example.org"]}),
        ({PROVIDER: "dns-route53"}, "without it", "write route53", {PROVIDER: "route53"}),
        *(({PROVIDER: "azuredns"}, "without it", name, {PROVIDER: name}) for name in ("rfc2136", "exec", "httpreq")),
    ],
)
def test_order_that_cannot_succeed_is_refused_with_advice_that_works(given, problem, advice, followed):
    (finding,) = check_cloud(full_groups(), **PUBLIC | given)
    assert problem in finding.problem
    assert advice in finding.redacted([]).fix
    assert check_cloud(full_groups(), **PUBLIC | given | followed) == []


def test_account_binding_in_the_operators_own_options_keeps_working():
    assert check_cloud(full_groups(), **PUBLIC | {URL: ZEROSSL}, balancer_acme_options=["--eab"]) == []
