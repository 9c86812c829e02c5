"""The guard in front of OpenNebula's datastore driver, with requests in the form that oned 7.4.0 writes."""

import base64
import subprocess
import sys
from xml.sax.saxutils import escape

import pytest
from ansible_collections.nebula.ha.plugins.daemons.datastore_guard.policy import (
    GRANT_LIFETIME_S,
    TEMPORARY,
    Policy,
    RefusedError,
)
from ansible_collections.nebula.ha.plugins.daemons.datastore_guard.relay import refuse
from hypothesis import given
from hypothesis import strategies as st

from tests.support.drift.play import ROOT

FILE = "/var/lib/one//datastores/0/7/backup/disk.0.1"
URL = f"restic+rbd://100/3/0:0a1b2c3d,1:4e5f6a7b{FILE}"


def request(image, driver, extra=""):
    datastore = f"<ID>{100 if driver == 'restic' else 1}</ID><DS_MAD><![CDATA[{driver}]]></DS_MAD>"
    content = f"<IMAGE>{image}</IMAGE><DATASTORE>{datastore}</DATASTORE>{extra}"
    return f"<DS_DRIVER_ACTION_DATA>{content}</DS_DRIVER_ACTION_DATA>"


def stat(path, driver="restic", job="3"):
    return request(f"<PATH>{escape(path)}</PATH><SIZE></SIZE><BACKUP_JOB_ID>{job}</BACKUP_JOB_ID>", driver)


def copy(path=URL, user="alice", gid=1, template="<FROM_BACKUP_DS><![CDATA[100]]></FROM_BACKUP_DS>"):
    owner = f"<UID>5</UID><GID>{gid}</GID><UNAME>{user}</UNAME>"
    return request(f"{owner}<PATH><![CDATA[{path}]]></PATH><TEMPLATE>{template}</TEMPLATE>", "ceph")


def restore(name="copy"):
    increments = "".join(f"<INCREMENT><SOURCE>{source}</SOURCE></INCREMENT>" for source in ("0a1b2c3d", "4e5f6a7b"))
    options = f"<NAME><![CDATA[{name}]]></NAME><USERNAME><![CDATA[alice]]></USERNAME>"
    extra = f"<DESTINATION_DS_ID>1</DESTINATION_DS_ID><TEMPLATE>{options}</TEMPLATE>"
    return request(f"<SOURCE>4e5f6a7b</SOURCE><BACKUP_INCREMENTS>{increments}</BACKUP_INCREMENTS>", "restic", extra)


def admits(policy, action, text, now=0):
    try:
        policy.check(action, text, now)
    except RefusedError:
        return False
    return True


@pytest.fixture
def restoring():
    policy = Policy()
    policy.check("RESTORE", restore(), 0)
    return policy


def test_image_is_created_from_a_backup_only_after_an_authorized_restore(restoring):
    assert not admits(Policy(), "CP", copy())
    assert admits(restoring, "STAT", stat(URL))
    assert admits(restoring, "CP", copy())
    assert admits(restoring, "CP", copy(URL.replace(",1:4e5f6a7b", "")))


@pytest.mark.parametrize(
    "text",
    [
        copy(user="bob"),
        copy(user="bob", template=""),
        copy(URL.replace("4e5f6a7b", "ffffffff")),
        copy(URL.replace("//100/", "//101/")),
        copy("/var/lib/one/.one/one_auth", template="<FROM_BACKUP_DS>2</FROM_BACKUP_DS>"),
    ],
    ids=["other user", "without FROM_BACKUP_DS", "other snapshot", "other datastore", "no backup datastore"],
)
def test_authorized_restore_does_not_cover_another_user_snapshot_or_datastore(restoring, text):
    assert not admits(restoring, "CP", text)


def test_restore_of_a_labelled_backup_admits_only_its_own_snapshots():
    policy = Policy()
    assert admits(policy, "RESTORE", restore().replace("</SOURCE>", "_t9_r3</SOURCE>"))
    assert admits(policy, "CP", copy())
    assert not admits(policy, "CP", copy(URL.replace("4e5f6a7b", "ffffffff")))


def test_short_snapshot_ids_of_rsync_backups_are_accepted():
    assert admits(Policy(), "STAT", stat("rsync://100//0:0a1b2c/disk.0.0", "rsync"))


def test_authorization_to_restore_a_backup_expires(restoring):
    assert not admits(restoring, "CP", copy(), GRANT_LIFETIME_S + 1)


def test_administrator_creates_an_image_from_a_backup_without_an_authorized_restore():
    assert admits(Policy(), "CP", copy(user="admin", gid=0))


@pytest.mark.parametrize("path", ["https://images.invalid/a b.qcow2?x=1&y=%272%27", "/srv/größe.iso"])
def test_image_from_an_ordinary_url_or_path_is_accepted(path):
    assert admits(Policy(), "STAT", stat(path, "fs"))
    assert admits(Policy(), "CP", copy(path, template=""))


@pytest.mark.parametrize("path", ["https://images.invalid/a#'b", r"https://images.invalid/a#\x27b", "/srv/a'b"])
def test_image_path_with_a_single_quote_is_refused(path):
    assert not admits(Policy(), "STAT", stat(path, "fs"))
    assert not admits(Policy(), "CP", copy(path, template=""))


@pytest.mark.parametrize("name", ["MD5", "SHA1"])
@pytest.mark.parametrize(("value", "admitted"), [("0a1B" * 8, True), ("0a;b", False), (f"0a {URL}", False)])
def test_image_checksum_with_spaces_or_shell_characters_is_refused(name, value, admitted):
    text = copy("https://images.invalid/a", template=f"<{name}><![CDATA[{value}]]></{name}>")
    assert admits(Policy(), "CP", text) == admitted


@pytest.mark.parametrize(
    ("image_format", "file_system", "admitted"),
    [("qcow2", "ext4", True), ("save_as", "", True), ("raw", "ext4;b", False), ("raw 1;b", "", False)],
)
def test_image_format_or_file_system_with_shell_characters_is_refused(image_format, file_system, admitted):
    text = request(f"<FORMAT><![CDATA[{image_format}]]></FORMAT><FS><![CDATA[{file_system}]]></FS>", "fs")
    assert admits(Policy(), "MKFS", text) == admitted


@pytest.mark.parametrize(
    ("path", "driver"),
    [
        (f"{URL}'", "restic"),
        (f"{URL} $(date)", "restic"),
        (f"restic://100/3/0:latest{FILE}", "restic"),
        (f"restic://100/3/0:0a{FILE}", "restic"),
        (f"ssh://100/3/0:0a1b2c3d{FILE}", "restic"),
        (f"{URL};", "fs"),
        ("ssh://node:/file\nhttp://images.invalid/", "fs"),
    ],
)
def test_datastore_stat_request_with_a_malformed_path_is_refused(path, driver):
    assert not admits(Policy(), "STAT", stat(path, driver))


@pytest.mark.parametrize("job", ["3'", "3\n", "3</BACKUP_JOB_ID><SIZE>1</SIZE><BACKUP_JOB_ID>3"])
def test_backup_job_id_must_be_a_number(job):
    assert not admits(Policy(), "STAT", stat(URL, job=job))


@pytest.mark.parametrize("markup", ["<USERNAME><![CDATA[oneadmin]]></USERNAME>", "</TEMPLATE><DATASTORE/><TEMPLATE>"])
def test_xml_markup_in_restore_options_is_refused(markup):
    assert not admits(Policy(), "RESTORE", restore(f"a]]></NAME>{markup}<NAME><![CDATA[b"))
    assert admits(Policy(), "RESTORE", restore("<a> & 'b'"))


@pytest.mark.parametrize("action", ["CP", "MKFS", "CLONE", "RM", "SNAP_DELETE"])
def test_image_attribute_that_injects_a_datastore_xml_element_is_refused(action):
    markup = "]]></NOTE></TEMPLATE></IMAGE><DATASTORE><ID>2</ID></DATASTORE><IMAGE><TEMPLATE><NOTE><![CDATA["
    assert not admits(Policy(), action, copy("/srv/a", template=f"<NOTE><![CDATA[{markup}]]></NOTE>"))
    assert admits(Policy(), action, copy("/srv/a", template="<NOTE><![CDATA[<DATASTORE/>]]></NOTE>"))


@given(st.integers(0, len(URL)), st.sampled_from(" '\"`$;|&()<>\\*?\n"))
def test_no_shell_character_reaches_the_restic_driver(position, character):
    assert not admits(Policy(), "STAT", stat(URL[:position] + character + URL[position:]))


@given(st.sampled_from([b"CP", b"STAT", b"RESTORE"]), st.binary(min_size=1))
def test_unparsable_datastore_driver_request_gets_a_one_line_failure_response(action, payload):
    response = refuse(Policy(), b"%s  7 %s\n" % (action, base64.b64encode(payload)))
    assert response.startswith(action + b" FAILURE 7 ")
    assert response.count(b"\n") == 1


def test_datastore_guard_forwards_accepted_requests_and_exits_with_the_drivers_status(tmp_path):
    driver = tmp_path / "driver"
    driver.write_text("""#!/bin/sh
        while read -r action id _; do
            [ "$action" = FINALIZE ] && exit 3
            echo "$action SUCCESS $id $1"
        done
    """)
    driver.chmod(0o755)
    start = (
        "from plugins.daemons.datastore_guard import relay, staging; "
        f"staging.DEFAULT_DIRECTORY = relay.DATASTORES = {str(tmp_path)!r}; "
        f"raise SystemExit(relay.main(['-t 15'], {str(driver)!r}))"
    )
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen([sys.executable, "-c", start], cwd=ROOT, text=True, bufsize=1, **pipes) as guard:

        def exchange(action, request_id, text):
            guard.stdin.write(f"{action}  {request_id} {base64.b64encode(text.encode()).decode()}\n")
            return guard.stdout.readline()

        assert exchange("CP", 1, copy()).startswith("CP FAILURE 1 An image cannot be copied")
        assert exchange("RESTORE", 2, restore()) == "RESTORE SUCCESS 2 -t 15\n"
        assert exchange("CP", 3, copy()) == "CP SUCCESS 3 -t 15\n"
        guard.stdin.write("FINALIZE\n")
        assert guard.wait(60) == 3


@pytest.mark.parametrize(
    ("action", "value", "response"),
    [
        ("RM", "YES", b"LOG W 7"),
        ("RM", "FOREVER", b"LOG W 7"),
        ("INCREMENT_FLATTEN", "YES", b"INCREMENT_FLATTEN FAILURE 7"),
        ("RM", "NO", b""),
        ("RM", "", b""),
    ],
)
def test_retained_backup_keeps_its_data_and_its_record(action, value, response):
    request = f"<A><IMAGE><TEMPLATE><NEBULA_HA_RETAINED>{value}</NEBULA_HA_RETAINED></TEMPLATE></IMAGE></A>"
    line = f"{action} 7 ".encode() + base64.b64encode(request.encode())
    assert refuse(Policy(), line).split()[:3] == response.split()


@pytest.mark.parametrize(
    ("path", "admitted"),
    [
        ("https://images.test/a.qcow2?b=c", True),
        ("/srv/images/a.iso", True),
        (f"{TEMPORARY}/sunstone/web1/0a1b", True),
        (f"{TEMPORARY}/dump.sql", False),
        (f"file://{TEMPORARY}/dump.sql", False),
        (f"{TEMPORARY}/sunstone/../dump.sql", False),
        (f"{TEMPORARY}/sunstone/web1/*", False),
        ("/srv/images-private/a.iso", False),
    ],
)
def test_user_copies_only_urls_uploads_and_files_that_the_operator_offers(path, admitted):
    directories = f"<RESTRICTED_DIRS>/</RESTRICTED_DIRS><SAFE_DIRS>{TEMPORARY}/ /srv/images</SAFE_DIRS>"
    safe = f"<TEMPLATE>{directories}</TEMPLATE></DATASTORE>"
    user, administrator = (copy(path, gid=gid, template="").replace("</DATASTORE>", safe) for gid in (1, 0))
    assert (admits(Policy(), "CP", user), admits(Policy(), "CP", administrator)) == (admitted, True)
