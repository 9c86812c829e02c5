# SPDX-License-Identifier: Apache-2.0
"""The vault gets all secrets, and nothing else."""

import pytest
import yaml
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar, trust_as_template
from ansible_collections.nebula.ha.plugins.plugin_utils._init import render
from ansible_collections.nebula.ha.plugins.plugin_utils._init.model import Proposal, Setting
from ansible_collections.nebula.ha.plugins.plugin_utils._init.vault import move_secrets

from .test_proposal import cloud, plan, three

SECRET = "Zq8r{{T2vL"


def split(variables):
    """Return the vault's values, after checking that Ansible reads the variables as they were given."""
    proposal = Proposal(settings={name: Setting(value) for name, value in variables.items()})
    move_secrets(proposal)
    text = render.render_cloud(proposal)
    loaded = DataLoader().load(trust_as_template(text + render.render_secrets(proposal).removeprefix("---")))
    assert Templar(variables=loaded).template({name: loaded[name] for name in variables}) == variables
    assert "Zq8r" not in text
    return list(proposal.secrets.values())


@pytest.mark.parametrize(
    "variables",
    [
        {"one_backup_repository": "sftp://backup@192.0.2.1:2222//srv/backups"},
        {"one_backup_repository": "sftp:backup@192.0.2.1:/srv/backups", "one_source_key": "https://example.org/key"},
        {"one_http_proxy": "http://192.0.2.3:3128", "one_server_accounts": {"billing": ["192.0.2.201"]}},
        {"one_oned_settings": {"SESSION_EXPIRATION_TIME": 900}},
        {"one_templates": {"a": {"CONTEXT": {"TOKEN": "YES", "SSH_PUBLIC_KEY": "ssh-ed25519 AAAA"}}}},
    ],
)
def test_settings_stay_out_of_the_vault(variables):
    assert split(variables) == []


@pytest.mark.parametrize(
    "variables",
    [
        {"one_smtp_password": SECRET},
        {"ansible_become_password": SECRET},
        {"one_users": {"zoë": {"password": SECRET, "GROUPS": ["a"]}, "bob": {"PASSWORD": ""}}},
        {"one_ldap": [{"bind_dn": "cn=reader", "bind_password": SECRET}]},
        {"vm_failover_bmcs": {"one1": {"agent": "fence_redfish", "snmp-priv-passwd": SECRET}}},
        {"one_acme_dns_credentials": {"ANY_NAME": SECRET}},
        {"one_oned_settings": {"ONE_KEY": SECRET}},
        {"one_templates": {"a": {"MEMORY": 1024, "CONTEXT": {"PASSWORD_BASE64": SECRET}}}},
    ],
)
def test_only_the_secret_goes_to_the_vault(variables):
    assert split(variables) == [SECRET]


@pytest.mark.parametrize("url", ["https://me:Zq8r@example.org/a", "https://Zq8r@example.org", "sftp://me:Zq8r@a/b"])
def test_url_with_credentials_is_a_secret(url):
    assert split({"one_source": url, "one_images": {"a": {"PATH": url}}}) == [url, url]


def test_similar_names_keep_their_own_passwords():
    assert split({"one_users": {"a.b": {"PASSWORD": "Zq8r1"}, "a-b": {"PASSWORD": "Zq8r2"}}}) == ["Zq8r1", "Zq8r2"]


def test_users_are_written_as_the_manual_shows_them():
    proposal = plan(three(), one_users={"alice": {"PASSWORD": "Zq8rT2vLx9Kp4mWn", "QUOTA": {"VMS": 2}}})
    assert cloud(proposal)["one_users"] == {
        "alice": {"PASSWORD": "{{ vault_users_alice_password }}", "QUOTA": {"VMS": 2}}
    }
    assert yaml.safe_load(render.render_secrets(proposal)) == {"vault_users_alice_password": "Zq8rT2vLx9Kp4mWn"}
