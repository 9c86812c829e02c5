"""Images, uploads and the second factor are protected from other users. Each trial uses a blank marker."""

import base64
import hashlib
import hmac
import json
import secrets
import time
from urllib.parse import urlsplit

import pytest

from tests.support.everyday.storage import create_image
from tests.support.everyday.tenant import RefusedError, to_xml
from tests.support.guests.cloud import IMAGE
from tests.support.zone.api import wait_for

FREE_ATTEMPTS = 5


@pytest.fixture(scope="module")
def marker(stranger):
    return create_image(stranger, "marker", TYPE="DATABLOCK", SIZE=1, FORMAT="raw")


def test_no_vm_holds_another_users_image(site, tenant, stranger, marker):
    with pytest.raises(RefusedError, match=rf"USE IMAGE \[{marker}\]"):
        tenant.create("attempt", hold=True, DISK={"IMAGE_ID": marker})
    assert stranger.read("image", marker).findtext("RUNNING_VMS") == "0"


def test_group_admin_adds_only_usable_images_to_a_provided_template(site, group_admin, marker):
    template = site.call("one.template.allocate", f"NAME={group_admin.name.replace('-', '_')} CPU=1 MEMORY=96")
    try:
        site.call("one.template.chown", template, -1, int(group_admin.read("user", -1).findtext("GID")))
        with pytest.raises(AssertionError, match=rf"USE IMAGE \[{marker}\]"):
            group_admin.api.call("one.template.update", template, f"DISK=[IMAGE_ID={marker}]", 1)
        group_admin.api.call("one.template.update", template, f"DISK=[IMAGE_ID={group_admin.find('image', IMAGE)}]", 1)
    finally:
        site.call("one.template.delete", template)


def test_only_its_user_makes_an_image_of_an_upload(tenant, stranger):
    path = tenant.web.upload("marker", bytes(2**20))
    datastore = int(stranger.read("image", stranger.find("image", IMAGE)).findtext("DATASTORE_ID"))
    with pytest.raises(AssertionError, match="another user's upload"):
        stranger.api.call("one.image.allocate", to_xml({"NAME": "copy", "TYPE": "DATABLOCK", "PATH": path}), datastore)
    create_image(tenant, "upload", TYPE="DATABLOCK", PATH=path)


def compute_code(secret):
    """Return the current code, as RFC 6238 defines it."""
    digest = hmac.digest(secret, (int(time.time()) // 30).to_bytes(8, "big"), hashlib.sha1)
    return f"{int.from_bytes(digest[digest[-1] & 15 :][:4], 'big') % 2**31 % 10**6:06}"


def test_wrong_codes_of_the_second_factor_are_limited_and_recorded(site, tenant):
    secret, (host, endpoint) = secrets.token_bytes(10), next(iter(site.endpoints.items()))
    factor = f"FIREEDGE=[TWO_FACTOR_AUTH_SECRET={base64.b32encode(secret).decode()}]"
    tenant.api.call("one.user.update", tenant.id, factor, 1)

    def log_in(code):
        # Each web host counts for itself.
        url = f"http://{urlsplit(endpoint).hostname}:9869/fireedge/api/auth"
        body = json.dumps({"user": tenant.name, "token": tenant.password, "tfatoken": code})
        return json.loads(site.shell(host, f"echo '{body}' | curl -sS --noproxy '*' --json @- {url}"))["data"]["status"]

    def count_records():
        found = site.shell(host, f"nebula-ha audit --json --result login_failed --user {tenant.name}")
        return len(json.loads(found)["entries"])

    # A code can expire on its way.
    statuses = [log_in(compute_code(secret))]
    statuses += [] if statuses == ["ok"] else [log_in(compute_code(secret))]
    assert statuses[-1] == "ok"
    statuses += [log_in("wrong") for _attempt in range(FREE_ATTEMPTS)]
    statuses.append(log_in(compute_code(secret)))
    assert statuses[-1] == "invalid_2fa"
    refused = statuses.count("invalid_2fa")
    assert wait_for(count_records, refused.__eq__, 30, 1) == refused
