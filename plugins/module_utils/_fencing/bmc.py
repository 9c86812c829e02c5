# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Control a host's power through its BMC with a fence agent. Shared by VM failover and the health report."""

from __future__ import annotations

import os
import pwd
import re
import signal
import subprocess
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Any

TIMEOUT_S = 60.0
# The interval at which a running agent is checked for still being wanted.
CHECK_S = 0.1
# The exit status of the action `status` for a host that is off.
IS_OFF = 2
# From the role vm_failover: runs ipmitool with the password from the environment.
IPMITOOL_WRAPPER = "/usr/local/lib/nebula-ha/vm-failover/ipmitool"
# The names of fence_ipmilan in fence-agents 4.12.
_IPMI_AGENT = re.compile(r"fence_(ipmilan|ipmilanplus|idrac|ilo[345]|imm)")
# With these options, the wrapper would not run or not get the right password.
_BYPASSES_WRAPPER = re.compile(r"^(ipmitool.path|(use.)?sudo|passw(or)?d.script)=", re.MULTILINE)
_PASSWORD_OPTIONS = ("password", "passwd")
_SECRET = re.compile(r"pas+w|pwd|pass|secret|token|key|_kg|community", re.IGNORECASE)
# fence-agents 4.12 only tests whether these flags are present: ssl_insecure=false would turn verification off.
_PRESENCE_FLAGS = ("ssl_insecure", "ssl_secure", "use_sudo")
_FALSE = ("0", "no", "off", "false")
_PYTHON_WARNING = re.compile(r"^.*:\d+: \w*Warning: .*\n?(?:  .*\n?)?", re.MULTILINE)
# The agent echoes the value too, which may be a password under a misspelled name.
_UNKNOWN_OPTION = re.compile(r"^.*Ignoring unknown option '([^=\n]*)=.*$", re.MULTILINE)
_LOGGED_ERROR = re.compile(r"ERROR:(?:root:)? ?(?!\s|root:|Please use '-h')(.+)")
_HINTS = {
    "CERTIFICATE_VERIFY_FAILED|doesn't match": "for a self-signed certificate, set ssl_insecure: true",
    "Unable to get PowerState|Expecting value|'Members'": "check username, password and systems_uri",
    "correct plug status|^Connection timed out": "check ip, username and password; IPMI 2.0 needs lanplus: true",
    "Ipmitool not found": "run nebula.ha.site, which installs ipmitool",
}


class BmcError(Exception):
    """A fence agent failed. The message contains no secret."""


def format_options(options: Mapping[str, object]) -> str:
    """Return the standard input for a fence agent."""
    lines = []
    for name, value in options.items():
        text = str(value).rstrip("\r\n")
        if value is None or (name.replace("-", "_") in _PRESENCE_FLAGS and text.lower() in _FALSE):
            continue
        # The agent strips trailing whitespace and one pair of quotes.
        lines.append(f'{name}="{text}"\n' if text != text.rstrip() or text.endswith('"') else f"{name}={text}\n")
    return "".join(lines)


def hide_ipmi_password(agent: str, options: Mapping[str, object]) -> tuple[Mapping[str, object], dict[str, str]]:
    """Return an agent's options and extra environment. Given a password, fence_ipmilan puts it on a command line."""
    passwords = [value for name, value in options.items() if name in _PASSWORD_OPTIONS and value is not None]
    wraps = _IPMI_AGENT.fullmatch(os.path.basename(agent)) and os.access(IPMITOOL_WRAPPER, os.X_OK)
    if not passwords or not wraps or _BYPASSES_WRAPPER.search(format_options(options)):
        return options, {}
    rest = {name: value for name, value in options.items() if name not in _PASSWORD_OPTIONS}
    return {**rest, "ipmitool_path": IPMITOOL_WRAPPER}, {"IPMITOOL_PASSWORD": str(passwords[-1]).rstrip("\r\n")}


def explain(stderr: str, options: Mapping[str, object]) -> str:
    """Extract the cause of a failure from an agent's output, hide secrets, and add the usual remedy."""
    text = _PYTHON_WARNING.sub("", _UNKNOWN_OPTION.sub("", stderr))
    cause = "; ".join(dict.fromkeys(_LOGGED_ERROR.findall(text) or text.strip().splitlines()[-1:]))
    hints = [f"unknown option {name}" for name in _UNKNOWN_OPTION.findall(stderr)]
    hints += [hint for pattern, hint in _HINTS.items() if re.search(pattern, cause)]
    secrets = [str(value).strip() for name, value in options.items() if value and _SECRET.search(name)]
    for secret in sorted(filter(None, secrets), key=len, reverse=True):
        cause = cause.replace(secret, "***")
    return f"{cause} ({'; '.join(hints)})" if hints else cause


class Bmc:
    """A BMC as vm_failover_bmc describes it. If `user` is given, root runs the agent as that user.

    The agent is started only if `wanted` returns True, and is killed as soon as it returns False.
    """

    def __init__(
        self,
        settings: Mapping[str, object],
        timeout: float = TIMEOUT_S,
        user: str = "",
        wanted: Callable[[], bool] = lambda: True,
    ) -> None:
        self._wanted = wanted
        self._options = {name: value for name, value in settings.items() if name not in ("agent", "action")}
        self._agent = str(settings.get("agent") or "")
        self._timeout = timeout
        self._identity: dict[str, Any] = {}
        # Fencing must not depend on a proxy from /etc/environment or systemd's DefaultEnvironment.
        self._environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        if user and os.geteuid() == 0:
            group = pwd.getpwnam(user).pw_gid
            self._identity = {"user": user, "group": group, "extra_groups": os.getgrouplist(user, group)}

    def is_on(self) -> bool:
        """Read the power status without changing it."""
        return self.run("status", accepted=(0, IS_OFF)) != IS_OFF

    def run(self, action: str, accepted: tuple[int, ...] = (0,)) -> int:
        """Run an action and return the agent's exit status. Options go to standard input to keep them private."""
        if not re.fullmatch(r"\S+", self._agent):
            raise BmcError("vm_failover_bmc does not name a fence agent")
        if not self._wanted():
            raise BmcError(f"{self._agent} was cancelled")
        options, secret = hide_ipmi_password(self._agent, self._options)
        try:
            with subprocess.Popen(
                [self._agent],
                stdin=subprocess.PIPE,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.PIPE,
                encoding="utf-8",
                errors="replace",
                cwd="/",
                env={**self._environment, **secret, "PATH": f"{os.environ.get('PATH', os.defpath)}:/usr/sbin"},
                start_new_session=True,
                **self._identity,
            ) as agent:
                stderr = self._communicate(agent, format_options({**options, "action": action}))
        except OSError as error:
            hint = "`ls /usr/sbin/fence_*` lists the installed agents; IPMI uses fence_ipmilan"
            raise BmcError(f"cannot run {self._agent}: {error.strerror} ({hint})") from None
        if agent.returncode not in accepted:
            cause = explain(stderr, self._options) or f"exit status {agent.returncode}"
            raise BmcError(f"{self._agent}: {cause}")
        return int(agent.returncode)

    def _communicate(self, agent: subprocess.Popen[str], stdin: str) -> str:
        """Wait for an agent, and return its standard error."""
        deadline = time.monotonic() + self._timeout
        # communicate() would not send the rest of its input after a timeout. The options fit into the pipe's buffer.
        pipe, agent.stdin = agent.stdin, None
        try:
            if pipe:
                with suppress(BrokenPipeError), pipe:
                    pipe.write(stdin)
            while self._wanted():
                with suppress(subprocess.TimeoutExpired):
                    return agent.communicate(timeout=CHECK_S)[1]
                if time.monotonic() >= deadline:
                    raise BmcError(f"{self._agent} timed out (check ip, and the route to the BMC)")
            raise BmcError(f"{self._agent} was cancelled")
        finally:
            if agent.returncode is None:
                # A child such as ipmitool would keep trying, and could power the host off much later.
                with suppress(ProcessLookupError):
                    os.killpg(agent.pid, signal.SIGKILL)
