"""No response to a tenant or a guest contains a secret of the cloud."""

import base64
import json
import re
import secrets
import xml.etree.ElementTree as ET
import xmlrpc.client

import pytest

from plugins.daemons.lib.user_input.calls import is_read
from plugins.module_utils._allow_list.table import METHODS
from tests.support.client.rpc import request
from tests.support.everyday.rotation import read_secrets
from tests.support.everyday.tenant import SERVICE, SERVICE_TEMPLATE
from tests.support.guests.cloud import ALL, ALL_OWNERS, RUNNING, TEMPLATE

READS = sorted(method for method in METHODS if is_read(method.removeprefix("one.")))
# The reads that take neither an ID nor a filter. The other methods of the zone and the system take nothing.
ARGUMENTS = {
    "one.vmpool.info": [(ALL_OWNERS, ALL, ALL, ALL_OWNERS)],
    "one.vmpool.infoextended": [(ALL_OWNERS, ALL, ALL, ALL_OWNERS)],
    "one.vmpool.monitoring": [(ALL_OWNERS, ALL)],
    "one.vmpool.showback": [(ALL_OWNERS, ALL, ALL, ALL, ALL)],
    "one.hostpool.monitoring": [(ALL,)],
    "one.hooklog.info": [(ALL, ALL, ALL, 0)],
    "one.documentpool.info": [(ALL_OWNERS, ALL, ALL, kind) for kind in (SERVICE, SERVICE_TEMPLATE)],
    **{f"system.method{verb}": [("one.system.config",)] for verb in ("Exist", "Help", "Signature")},
    "system.listMethods": [()],
}
# FireEdge 7.4.1's own routes for GET, besides those that pass a method on.
WEB_ROUTES = """system/config system/vmmconfig?hypervisor=kvm system/profiles system/tab-manifest system/default-labels
sunstone/views sunstone/views/available sunstone/config hostpool/admininfo cluster/admininfo/0 service service_template
service/{service} vmpool/accounting/filtered vmpool/showback/filtered vm/{vm}/logs vm/{vm}/guacamole/vnc logo
logo/templatelogos support/check zendesk providers provisions drivers oneks"""
FILES = "/var/lib/one/.one/* /etc/nebula-ha/backup/ssh_key"
# The newest objects of a kind, and the oldest, which are the cloud's own.
OBJECTS = 4


@pytest.fixture(scope="module")
def marker(site):
    """A credential in a host and in a cluster, as an operator's hooks would keep one."""
    text = secrets.token_hex(16)
    objects = [("cluster", 0), ("host", next(iter(site.hosts().values()))[0])]
    for kind, number in objects:
        site.call(f"one.{kind}.update", number, f"SWITCH_PASSWORD={text}", 1)
    yield text
    for kind, number in objects:
        site.call(f"one.{kind}.update", number, "<T><SWITCH_PASSWORD/></T>", 1)


@pytest.fixture(scope="module")
def known(site, operator, marker):
    """Each secret, with its origin."""
    cloud = read_secrets(site, operator.inventory)
    texts = {f"{host}:{path}": text for (host, path), text in cloud.files.items()}
    texts |= {name: value for name, value in cloud.vault.items() if "certificate" not in name}
    for path in site.shell("one1", f"ls -d {FILES}").split():
        texts[path] = site.shell("one1", f"tr -cd '[:graph:]\\n' <{path}")
    # These are the words of key files and the secret parts of logins. Shorter ones are keywords.
    found = {word: name for name, text in texts.items() for word in re.findall(r"[\w+/=]{20,}", str(text))}
    for user in (site.read("user", number) for number in (0, 1)):
        for path in ("PASSWORD", "TEMPLATE/TOKEN_PASSWORD", "LOGIN_TOKEN/TOKEN"):
            found |= {one.text: f"{user.findtext('NAME')}'s {path}" for one in user.iterfind(path)}
    for datastore in ET.fromstring(site.call("one.datastorepool.info")):
        decrypted = ET.fromstring(site.call("one.datastore.info", int(datastore.findtext("ID")), True))
        for one in (*datastore.iter("RESTIC_PASSWORD"), *decrypted.iter("RESTIC_PASSWORD")):
            found[one.text] = "a datastore's password"
    assert ET.fromstring(site.call("one.system.config")).findtext("ONE_KEY") in found
    assert site.session.partition(":")[2] in found
    return {**found, marker: "a host's or cluster's password", cloud.vault_password.decode(): "the vault's password"}


@pytest.fixture(scope="module")
def service(tenant):
    """The IDs of a service and of its VM, which has a token for OneGate."""
    role = {"name": "a", "type": "vm", "template_id": tenant.find("template", TEMPLATE), "cardinality": 1}
    number = tenant.start_service("reader", {"roles": [{**role, "template_contents": {"CONTEXT": {"TOKEN": "YES"}}}]})

    def list_nodes(document):
        return json.loads(document.findtext("TEMPLATE/BODY"))["roles"][0].get("nodes")

    vm = int(list_nodes(tenant.wait("document", number, lambda found: bool(list_nodes(found))))[0]["deploy_id"])
    tenant.wait("vm", vm, lambda found: found.findtext("LCM_STATE") == str(RUNNING[1]))
    return {"service": number, "vm": vm}


@pytest.fixture(scope="module")
def reads(site, service):
    """Each read with the arguments that return most: the IDs of objects, with and without decryption."""

    def list_ids(kind):
        method = f"one.{kind}pool.info"
        pools = (site.call(method, *given) for given in ARGUMENTS.get(method, [(ALL_OWNERS, ALL, ALL)]))
        ids = sorted(int(one.findtext("ID")) for pool in pools for one in ET.fromstring(pool) if one.findtext("NAME"))
        return {*ids[:OBJECTS], *ids[-OBJECTS:]} or {0}

    def list_arguments(method):
        kind = method.split(".")[1]
        if method in ARGUMENTS:
            return ARGUMENTS[method]
        if method == "one.vmpool.infoset":
            return [(",".join(map(str, list_ids("vm"))), True)]
        if f"one.{kind}pool.info" in METHODS and method != "one.zone.raftstatus":
            options = (True, True) if kind == "template" else (True,)
            return [(number, *options) for number in list_ids(kind)]
        return [(ALL_OWNERS, ALL, ALL)] if kind.endswith("pool") else [()]

    return [(method, arguments) for method in READS for arguments in list_arguments(method)]


def search(responses, known):
    """Return which response has which secret, also within Base64, as in a driver's message."""
    leaks = set()
    for name, body in responses.items():
        encoded = re.findall(rb"[A-Za-z0-9+/]{40,}", body)
        text = b"\n".join([body, *(base64.b64decode(part[: len(part) // 4 * 4]) for part in encoded)])
        leaks |= {(name, origin) for secret, origin in known.items() if secret.encode() in text}
    return leaks


def post(user, port, method, *arguments):
    body = xmlrpc.client.dumps(arguments, method).encode()
    return request("POST", f"{user.url}:{port}/RPC2", 60, body, {"Content-Type": "text/xml"}, user.api.ca).body


@pytest.mark.parametrize(("role", "port"), [("tenant", 2633), ("tenant", 2643), ("group_admin", 2633)])
def test_api_shows_no_secret(request, reads, known, role, port):
    user = request.getfixturevalue(role)
    responses = {
        (method, arguments): post(user, port, method, *[user.api.session] * method.startswith("one."), *arguments)
        for method, arguments in reads
    }
    # A fault would mean that this test has the wrong parameters.
    assert not [name for name, body in responses.items() if b"<fault>" in body or b"<methodResponse>" not in body]
    assert b"VM_RESTRICTED_ATTR" in responses["one.system.config", ()]
    batch = [{"methodName": "one.system.config", "params": [user.api.session]}]
    responses["system.multicall"] = post(user, port, "system.multicall", batch)
    assert not search(responses, known)


def test_web_interface_shows_no_secret(tenant, service, reads, known):
    routes = {route.format(**service) for route in WEB_ROUTES.split()}
    for method, arguments in reads:
        route = method.removeprefix("one.").replace(".", "/")
        routes.add(f"{route}/{arguments[0]}?decrypt=true" if arguments[-1:] == (True,) else route)
    responses = {route: tenant.web.send("GET", route, {}).body for route in routes}
    assert b"VM_RESTRICTED_ATTR" in responses["system/config"]
    assert b"SWITCH_PASSWORD" in responses["hostpool/admininfo"]
    assert not search(responses, known)


def test_oneflow_shows_no_secret(tenant, service, known):
    headers = {"Authorization": f"Basic {base64.b64encode(tenant.api.session.encode()).decode()}"}
    template = tenant.api.call("one.documentpool.info", tenant.id, ALL, ALL, SERVICE_TEMPLATE)
    paths = ["service", "service_template", f"service/{service['service']}"]
    paths.append(f"service_template/{ET.fromstring(template).findtext('DOCUMENT/ID')}")
    responses = {path: request("GET", f"{tenant.url}:2474/{path}", 60, b"", headers, tenant.api.ca) for path in paths}
    assert {response.status for response in responses.values()} == {200}
    assert not search({path: response.body for path, response in responses.items()}, known)


def test_onegate_and_the_context_show_no_secret(site, tenant, service, known):
    vm = service["vm"]
    token = site.shell(site.leader().name, f"cat /var/lib/one/vms/{vm}/token.txt").strip()
    headers = {"X-ONEGATE-TOKEN": token, "X-ONEGATE-VMID": str(vm)}
    paths = ["", "vm", "service", "service?extended=true", "vrouter", "vnet/0", f"vms/{vm}"]
    url = tenant.url.replace("https", "http")
    responses = {path: request("GET", f"{url}:5030/{path}", 60, b"", headers).body for path in paths}
    assert b"USER_TEMPLATE" in responses["vm"] and b"roles" in responses["service"]
    responses["context"] = site.shell(site.leader().name, f"cat /var/lib/one/vms/{vm}/context.sh").encode()
    assert not search(responses, known)
