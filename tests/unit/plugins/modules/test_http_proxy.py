# SPDX-License-Identifier: Apache-2.0
"""Real apt, curl and restic use a local proxy with the module's settings."""

import base64
import getpass
import os
import pwd
import ssl
import subprocess
import threading
from functools import partial
from http.server import ThreadingHTTPServer
from types import SimpleNamespace
from urllib.parse import urlsplit

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import restic
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import CloudError
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import run as run_command
from ansible_collections.nebula.ha.plugins.module_utils._inventory.variables import proxy_url
from ansible_collections.nebula.ha.plugins.module_utils._network.proxy import RUNNER, Proxy
from ansible_collections.nebula.ha.plugins.module_utils._opennebula.releases import reason_kind
from ansible_collections.nebula.ha.plugins.module_utils._system.proxy_clients import format_apt_conf
from ansible_collections.nebula.ha.plugins.modules.http_proxy import APT_CONF, CURLRC, RESTIC_DRIVER

from tests.support.pace import TIMEOUT_S, growing_timeouts

from .upstream import Handler, build_repository, serve

LOGIN = "ops:p@ss \"w'$d;#/%"
# Reserved for tests: only the proxy knows this host.
REMOTE = "http://packages.test"
DRIVER = """\
class Restic
    class S3 < Restic
        def restic(command, options = {})
            "printenv #{command}"
        end
    end
end
"""


class ProxyHandler(Handler):
    """Responds in place of any remote server, and forwards nothing."""

    def authorize(self):
        self.server.requests.append(self.path)
        if self.headers.get("Proxy-Authorization") == f"Basic {base64.b64encode(LOGIN.encode()).decode()}":
            return True
        self.send_error(407)
        return False

    def send_head(self):
        if not self.authorize():
            return None
        self.path = urlsplit(self.path).path
        return super().send_head()

    def do_CONNECT(self):  # noqa: N802 - http.server's name
        if self.authorize():
            self.send_response(200)
            self.end_headers()
            with self.server.tls.wrap_socket(self.connection, server_side=True) as tunnel:
                Handler(tunnel, self.client_address, self.server, directory=self.directory)


@pytest.fixture(scope="module")
def files(tmp_path_factory):
    directory = tmp_path_factory.mktemp("upstream")
    build_repository(directory)
    execute(
        *("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "1"),
        *("-subj", "/CN=packages.test", "-addext", "subjectAltName=DNS:packages.test"),
        *("-keyout", directory / "tls.key", "-out", directory / "tls.crt"),
    )
    return directory


@pytest.fixture
def proxy(files):
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(ProxyHandler, directory=str(files))) as server:
        server.requests = []
        server.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        server.tls.load_cert_chain(files / "tls.crt", files / "tls.key")
        thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01})
        thread.start()
        bare = f"http://127.0.0.1:{server.server_port}"
        yield SimpleNamespace(url=proxy_url(bare.replace("//", f"//{LOGIN}@")), bare=bare, requests=server.requests)
        server.shutdown()
        thread.join()


@pytest.fixture
def root(tmp_path):
    (tmp_path / RESTIC_DRIVER).parent.mkdir(parents=True)
    (tmp_path / RESTIC_DRIVER).write_text(DRIVER)
    return tmp_path


@pytest.fixture
def configure(run, root):
    return partial(run, "http_proxy", root=str(root), user=getpass.getuser())


def read_tree(root):
    return {path: path.read_text() for path in root.rglob("*") if path.is_file()}


def execute(*command, **environment):
    environment = {"PATH": os.defpath, **environment}
    return subprocess.run(
        command, env=environment, capture_output=True, text=True, check=True, timeout=TIMEOUT_S
    ).stdout


@pytest.mark.parametrize("own_curlrc", ["", "limit-rate = 10M\n"])
def test_proxy_settings_are_written_once_and_removed_with_the_proxy(configure, root, proxy, own_curlrc):
    if own_curlrc:
        (root / CURLRC).write_text(own_curlrc)
    before = read_tree(root)
    assert not configure()["changed"]
    assert configure(proxy=proxy.url, check=True)["changed"]
    assert read_tree(root) == before
    result = configure(proxy=proxy.url)
    assert len(result["written"]) == 3
    assert "p%40ss" not in str(result)
    assert not configure(proxy=proxy.url)["changed"]
    assert [path.stat().st_mode & 0o007 for path, text in read_tree(root).items() if "p%40ss" in text] == [0, 0, 0]
    assert configure()["changed"]
    assert read_tree(root) == before


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_curlrc_symlink_to_a_root_owned_file_is_refused(configure, root):
    (root / "private").write_text("only for root\n")
    (root / CURLRC).symlink_to(root / "private")
    os.lchown(root / CURLRC, pwd.getpwnam("nobody").pw_uid, -1)
    result = configure(proxy="http://proxy.test:3128", user="nobody")
    assert ".curlrc is a symbolic link" in result["msg"]
    assert (root / CURLRC).is_symlink()


def test_only_apt_gets_proxy_settings_while_the_service_user_does_not_exist(configure, root, proxy):
    assert configure(proxy=proxy.bare, user="not-created-yet")["written"] == [str(root / APT_CONF)]
    assert (root / APT_CONF).stat().st_mode & 0o777 == 0o644


@pytest.mark.parametrize("client", ["apt", "curl"])
def test_client_uses_the_proxy_except_for_loopback(configure, root, files, proxy, client):
    configure(proxy=proxy.url)
    with serve(files) as local:
        for base in (REMOTE, local):
            url, target = f"{base}/repo/repo2.key", root / "key"
            commands = {
                "apt": ["/usr/lib/apt/apt-helper", "-c", root / APT_CONF, "download-file", url, target],
                "curl": ["curl", "--fail", "--output", target, url],
            }
            # /etc/environment may also set http_proxy, without credentials.
            execute(*commands[client], HOME=str((root / CURLRC).parent), http_proxy=proxy.bare)
            assert target.read_text() == (files / "repo/repo2.key").read_text()
            target.unlink()
    assert proxy.requests == [f"{REMOTE}/repo/repo2.key"]


@pytest.mark.parametrize("client", ["apt", "curl"])
def test_client_tunnels_https_with_the_proxy_credentials(configure, root, files, proxy, client):
    configure(proxy=proxy.url)
    url, target, certificate = "https://packages.test/repo/repo2.key", root / "key", files / "tls.crt"
    # apt's unprivileged user cannot read pytest's directories.
    options = ["-o", f"Acquire::https::CaInfo={certificate}", "-o", "APT::Sandbox::User=root"]
    commands = {
        "apt": ["/usr/lib/apt/apt-helper", "-c", root / APT_CONF, *options, "download-file", url, target],
        "curl": ["curl", "--fail", "--cacert", certificate, "--output", target, url],
    }
    execute(*commands[client], HOME=str((root / CURLRC).parent))
    assert target.read_text() == (files / "repo/repo2.key").read_text()
    assert proxy.requests == ["packages.test:443"]


def test_restic_tunnels_https_with_the_proxy_credentials(configure, root, files, proxy):
    configure(proxy=proxy.url)
    command = ["restic", "--no-cache", "--cacert", files / "tls.crt", "-r", "s3:https://packages.test/bucket"]
    keys = {"AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b", "AWS_DEFAULT_REGION": "us-east-1"}
    with pytest.raises(subprocess.CalledProcessError) as caught:
        execute(root / RUNNER[1:], *command, "cat", "config", RESTIC_PASSWORD="a", **keys)
    assert "key does not exist" in caught.value.stderr
    assert set(proxy.requests) == {"packages.test:443"}


def test_preflight_distinguishes_a_refused_tunnel_from_an_untrusted_certificate(run, proxy):
    query = {"address": "https://packages.test/repo/6.10.4/Debian/12", "key": "https://packages.test/repo/repo2.key"}
    for url, kind in ((proxy.bare, "proxy"), (proxy.url, "certificate")):
        result = run("repository_offer", proxy=url, **query)
        assert reason_kind(result["offer"]["key_problem"]) == kind
        assert "p%40ss" not in str(result)
        assert LOGIN not in result["offer"]["key_problem"]


def test_no_proxy_applies_to_the_hosts_of_apt_sources(configure, root, proxy):
    (root / "etc/apt/sources.list.d").mkdir(parents=True)
    (root / "etc/apt/sources.list").write_text("deb http://a.corp.test/debian stable main\n")
    (root / "etc/apt/sources.list.d/b.sources").write_text("URIs: https://u:p@10.1.2.3:8443/x http://b.test\n")
    configure(proxy=proxy.bare, no_proxy=["corp.test", "10.0.0.0/8"], sources=["https://c.corp.test/one"])
    settings = execute("apt-config", "-c", root / APT_CONF, "dump", "Acquire::https::Proxy")
    for host, value in {
        "a.corp.test": "DIRECT",
        "c.corp.test": "DIRECT",
        "10.1.2.3": "DIRECT",
        "b.test": proxy.bare,
    }.items():
        assert f'::{host} "{value}";' in settings
    assert format_apt_conf(Proxy(), ["http://b.test"]) == ""


def test_restic_driver_uses_the_proxy_only_on_hosts_with_the_wrapper_script(configure, root, proxy, pytestconfig):
    configure(proxy=proxy.url)
    patch = pytestconfig.rootpath / "roles/patches/files/remotes/tm/lib/nebula_restic_proxy.rb"
    command = execute(
        "ruby", "-r", root / RESTIC_DRIVER, "-r", patch, "-e", "puts Restic::S3.new.restic('HTTPS_PROXY', 'a' => 1)"
    )
    assert "p%40ss" not in command
    for runner, expected in ((root / RUNNER[1:], proxy.url), (root / "missing", "inherited")):
        assert execute("bash", "-ec", command.replace(RUNNER, str(runner)), HTTPS_PROXY="inherited").strip() == expected


def test_backup_service_reaches_s3_through_the_proxy(configure, root, proxy, monkeypatch):
    configure(proxy=proxy.url)
    monkeypatch.setattr(restic, "RUNNER", str(root / RUNNER[1:]))
    credentials = {"RESTIC_PASSWORD": "a", "AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b"}
    repository = restic.Repository("s3:http://s3.test/bucket", credentials, as_oneadmin=False)
    for seconds in growing_timeouts(1):
        with pytest.raises(CloudError):
            run_command(repository.command("cat", "config", "--no-lock", "--no-cache"), timeout=seconds)
        if proxy.requests:
            break
    assert proxy.requests[0].startswith("http://s3.test/bucket")


def test_preflight_queries_the_repository_through_the_proxy(run, proxy):
    query = {"address": f"{REMOTE}/repo/6.10.4/Debian/12", "key": f"{REMOTE}/repo/repo2.key"}
    assert run("repository_offer", proxy=proxy.url, **query)["offer"]["versions"] == ["6.10.4-1"]
    assert reason_kind(run("repository_offer", proxy=proxy.bare, **query)["offer"]["key_problem"]) == "proxy"


def test_signing_key_is_downloaded_through_the_proxy(run, tmp_path, files, proxy):
    fetch = partial(run, "repository_key", url=f"{REMOTE}/repo/repo2.key", dest=str(tmp_path / "key.asc"))
    assert "407" in fetch(proxy=proxy.bare)["msg"]
    assert [fetch(proxy=proxy.url)["changed"] for _ in range(2)] == [True, False]
    assert (tmp_path / "key.asc").read_text() == (files / "repo/repo2.key").read_text()
