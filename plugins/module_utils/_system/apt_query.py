# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Query an apt repository without changing the host. Lists, key and token are kept in a temporary directory."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass

from .._network.proxy import Proxy
from .proxy_clients import format_apt_conf, read_apt_sources

# FireEdge's libraries would take 400 MB of /tmp, which is in memory on Debian 13.
_UNPACK = (
    'mkdir -p unpacked && dpkg-deb --fsys-tarfile "$1" | tar --extract --directory=unpacked --exclude=node_modules'
)
# Disable the update hooks, which would change the host.
_NO_HOOKS = """\
#clear APT::Update::Pre-Invoke;
#clear APT::Update::Post-Invoke;
#clear APT::Update::Post-Invoke-Success;
"""
# Use the host's proxies and certificates, but not its sources or package lists.
_CONFIGURATION = """\
Acquire::Languages "none";
Acquire::Retries "1";
Acquire::http::Timeout "10";
Acquire::https::Timeout "10";
Dir::Etc::sourcelist "/dev/null";
Dir::Etc::sourceparts "{folder}/sources";
Dir::State::lists "{folder}/lists";
Dir::State::status "/dev/null";
Dir::Cache "{folder}/cache";
"""
_SOURCE = """\
Types: deb
URIs: {address}
Suites: {suite}
{components}Signed-By: {key}

"""
NO_PROXY = Proxy()
# Documented in the fragment nebula.ha.repository.
SOURCE_OPTIONS: dict[str, dict[str, object]] = {
    "suite": {"type": "str", "default": "stable"},
    "components": {"type": "str", "default": "opennebula"},
    "key": {"type": "str", "required": True, "no_log": False},
    "token": {"type": "str", "default": "", "no_log": True},
    "token_for": {"type": "str", "default": "", "no_log": False},
}
HELPER = "/usr/lib/apt/apt-helper"
# apt's warning on a minimal system that has no CA certificates.
NO_CERTIFICATES = "No system certificates available"
# The user and password of a URL. A password may contain an unescaped @.
_USER_INFO = re.compile(r"(?<=://)([^/\s]+)@")


@dataclass(frozen=True)
class Source:
    """An apt repository with one or more URLs."""

    addresses: Sequence[str]
    suite: str
    components: str
    # URL or local path of the signing key.
    key: str
    # user:password for all URLs under `token_for`.
    token: str = ""
    token_for: str = ""


@dataclass(frozen=True)
class QueryResult:
    """The versions of a package by repository URL, and apt's error for each URL that offered none."""

    versions: dict[str, list[str]]
    problems: dict[str, str]
    # The repository's signing key, or the reason why it is unavailable.
    key: str = ""
    key_problem: str = ""


def format_auth_line(token: str, address: str) -> str:
    """Return the auth.conf line that makes apt use a token for all URLs under `address`."""
    user, _colon, password = token.partition(":")
    return f"machine {address} login {user} password {password}\n"


def find_url_credentials(*values: object) -> set[str]:
    """Return the credentials of all URLs in the values, for a module's no_log_values.

    Each includes its colon or @, because masking a short password by itself could corrupt a key or a version.
    """
    found = (info for value in values for info in _USER_INFO.findall(str(value)))
    return {info if ":" in info else f"{info}@" for info in found}


def query_versions(source: Source, package: str, proxy: Proxy = NO_PROXY) -> QueryResult:
    """Return the versions of a package that a repository offers."""
    with open_query(proxy, [*source.addresses, source.key]) as query:
        return query.list_versions(source, package)


class DownloadError(Exception):
    """Packages could not be downloaded or unpacked."""


@contextmanager
def unpack_packages(source: Source, names: Sequence[str], prefix: str, proxy: Proxy) -> Iterator[str]:
    """Yield a temporary directory with the packages' files, in the newest version that begins with `prefix`."""
    with open_query(proxy, [*source.addresses, source.key]) as query:
        offer = query.list_versions(source, names[0])
        # apt lists the newest first.
        version = next((one for versions in offer.versions.values() for one in versions if one.startswith(prefix)), "")
        if not version:
            raise DownloadError(offer.key_problem or " ".join(offer.problems.values()) or "the repository lacks them")
        yield query.unpack(names, version)


def fetch_key(location: str, token: str = "", token_for: str = "", proxy: Proxy = NO_PROXY) -> tuple[str, str]:
    """Fetch a signing key from a URL or path. Return (key, error), one of which is empty."""
    with open_query(proxy, [location]) as query:
        query.log_in(token, token_for)
        return query.fetch_key(location)


@contextmanager
def open_query(proxy: Proxy, urls: Sequence[str]) -> Iterator[Query]:
    """Yield a query without sources, and delete its directory afterwards."""
    directory = tempfile.mkdtemp(prefix="nebula-ha-")
    # apt downloads as an unprivileged user, who must be able to traverse this directory.
    os.chmod(directory, 0o711)  # noqa: S103
    mask = os.umask(0o022)
    try:
        yield Query(directory, format_apt_conf(proxy, [*urls, *read_apt_sources()]))
    finally:
        os.umask(mask)
        shutil.rmtree(directory, ignore_errors=True)


class Query:
    """One repository query, isolated in its own directory."""

    def __init__(self, directory: str, proxy_settings: str) -> None:
        self.directory = directory
        # These may contain the proxy's password.
        self.common = _NO_HOOKS + proxy_settings
        self.configuration = self.write("apt.conf", self.common + _CONFIGURATION.format(folder=directory), 0o600)
        self.certificates_fetched = False
        for name in ("sources", "lists/partial", "cache/archives/partial"):
            os.makedirs(os.path.join(directory, name))

    def write(self, name: str, text: str, mode: int = 0o644) -> str:
        """Write a file in the query's directory, and return its path."""
        path = os.path.join(self.directory, name)
        with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, mode), "w", encoding="utf-8") as handle:
            handle.write(text)
        return path

    def _set(self, name: str, value: str) -> None:
        with open(self.configuration, "a", encoding="utf-8") as handle:
            handle.write(f'{name} "{value}";\n')

    def apt(self, program: str, *arguments: str) -> tuple[int, str]:
        """Run an apt tool with the isolated configuration, and return its exit status and output."""
        command = (program, f"--config-file={self.configuration}", *arguments)
        code, output = self._run(*command)
        if NO_CERTIFICATES in output and not self.certificates_fetched:
            self.certificates_fetched = True
            self._fetch_certificates()
            code, output = self._run(*command)
        return code, output

    def _fetch_certificates(self) -> None:
        """Download ca-certificates from the host's own sources and extract it without installing it."""
        options = [f"--config-file={self.write('no-hooks.conf', self.common, 0o600)}"]
        options += [f"--option=Dir::{name}={self.directory}/own" for name in ("State::lists", "Cache")]
        os.makedirs(os.path.join(self.directory, "own/partial"))
        self._run("apt-get", *options, "update")
        self._run("apt-get", *options, "download", "ca-certificates")
        for name in os.listdir(self.directory):
            if name.startswith("ca-certificates_"):
                self._run("dpkg-deb", "--extract", name, "certificates")
        texts = []
        for directory, _directories, names in os.walk(
            os.path.join(self.directory, "certificates/usr/share/ca-certificates")
        ):
            for name in names:
                with open(os.path.join(directory, name), encoding="utf-8") as handle:
                    texts.append(handle.read())
        if texts:
            self._set("Acquire::https::CAInfo", self.write("ca.crt", "".join(texts)))

    def _run(self, *command: str) -> tuple[int, str]:
        """Run a command in the C locale, and return its exit status and combined stdout and stderr."""
        environment = {**os.environ, "LC_ALL": "C", "APT_CONFIG": ""}
        done = subprocess.run(
            command,
            cwd=self.directory,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            encoding="utf-8",
            errors="replace",
            check=False,
        )
        return done.returncode, done.stdout

    def log_in(self, token: str, address: str) -> None:
        """Make apt use the token, if any, for all URLs under `address`."""
        if token:
            self._set("Dir::Etc::netrc", self.write("auth.conf", format_auth_line(token, address), 0o600))

    def list_versions(self, source: Source, package: str) -> QueryResult:
        """Download the repository's index and list the versions of a package."""
        self.log_in(source.token, source.token_for)
        key, problem = self.fetch_key(source.key)
        if problem:
            return QueryResult({}, {}, "", problem)
        path = self.write("key.asc", key)
        components = f"Components: {source.components}\n" if source.components else ""
        parts = [
            _SOURCE.format(address=address, suite=source.suite, components=components, key=path)
            for address in source.addresses
        ]
        self.write("sources/one.sources", "".join(parts))
        code, output = self.apt("apt-get", "update", "--option=APT::Update::Error-Mode=any")
        _code, table = self.apt("apt-cache", "madison", package)
        found = parse_madison(table, source.addresses)
        errors_by_url = problems(output) if code else {}
        failures = {
            address: errors_by_url.get(_normalize_url(address), "")
            for address in source.addresses
            if not found[address]
        }
        if code and not any(failures.values()) and not any(found.values()):
            failures = dict.fromkeys(failures, find_last_error(output))
        return QueryResult(found, {address: text for address, text in failures.items() if text}, key)

    def unpack(self, names: Sequence[str], version: str) -> str:
        """Download packages from the listed repository, and return a directory with their files but node_modules."""
        code, output = self.apt("apt-get", "download", *(f"{name}={version}" for name in names))
        if code:
            raise DownloadError(find_last_error(output))
        for file in os.listdir(self.directory):
            if file.partition("_")[0] in names:
                code, output = self._run("bash", "-o", "pipefail", "-c", _UNPACK, "-", file)
                if code:
                    raise DownloadError(" ".join(output.splitlines()[:1]))
        return os.path.join(self.directory, "unpacked")

    def fetch_key(self, location: str) -> tuple[str, str]:
        """Fetch the signing key. Return (key, error), one of which is empty."""
        path = location
        if not location.startswith("/"):
            path = os.path.join(self.directory, "downloaded")
            code, output = self.apt(HELPER, "download-file", location, path)
            if code:
                return "", find_last_error(output)
        try:
            with open(path, encoding="ascii") as handle:
                return handle.read(), ""
        except UnicodeDecodeError:
            return "", "the key is binary and must be ASCII-armored"
        except OSError as error:
            return "", str(error.strerror)


def _normalize_url(address: str) -> str:
    """Normalize a URL to the form that apt prints, which has no credentials."""
    return re.sub(r"^file://", "file:", _USER_INFO.sub("", address)).rstrip("/")


def parse_madison(table: str, addresses: Sequence[str]) -> dict[str, list[str]]:
    """Parse the output of apt-cache madison into package versions by repository URL."""
    found: dict[str, list[str]] = {address: [] for address in addresses}
    for line in table.splitlines():
        columns = [column.strip() for column in line.split("|")]
        if len(columns) != 3 or not columns[2]:
            continue
        for address in addresses:
            if _normalize_url(columns[2].split()[0]) == _normalize_url(address):
                found[address].append(columns[1])
    return found


def problems(output: str) -> dict[str, str]:
    """Parse errors by URL from the output of apt-get update, where the reason follows each `Err:` line."""
    found: dict[str, str] = {}
    lines = output.splitlines()
    for line, following in zip(lines, [*lines[1:], ""], strict=False):
        match = re.match(r"Err:\d+ (\S+)", line)
        if match:
            reason = following.strip() if following.startswith(" ") else "no response"
            found.setdefault(_normalize_url(match.group(1)), re.sub(r"\s+", " ", reason))
    return found


def find_last_error(output: str) -> str:
    """Return the last specific error or warning in apt's output."""
    errors = [line[3:] for line in output.splitlines() if line.startswith(("E: ", "W: "))]
    errors = [line for line in errors if "Download Failed" not in line and "Some index files" not in line]
    return re.sub(r"\s+", " ", errors[-1]) if errors else ""
