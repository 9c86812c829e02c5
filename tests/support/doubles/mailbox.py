"""An SMTP server that requires STARTTLS and a login, as a provider's does, and keeps the mail."""

from __future__ import annotations

import email
import email.policy
import time
from dataclasses import dataclass
from pathlib import Path

from aiosmtpd.controller import Controller
from aiosmtpd.smtp import SMTP, AuthResult

from tests.support.pace import TIMEOUT_S
from tests.support.tls import create_server_context, self_signed

# The prompts of Postfix, Dovecot and Exchange for the mechanism LOGIN. Alertmanager knows no others.
SMTP.AuthLoginUsernameChallenge, SMTP.AuthLoginPasswordChallenge = "Username:", "Password:"


@dataclass(frozen=True)
class Mail:
    """A received message. `at` is on the monotonic clock."""

    at: float
    sender: str
    recipients: list[str]
    subject: str
    text: str
    has_html: bool


class Mailbox:
    """The server, as a context manager. Clients must trust `certificate`."""

    def __init__(self, address: str, port: int, user: str, password: str, directory: Path) -> None:
        self.mails: list[Mail] = []
        self.certificate, key = self_signed(directory, address)
        login = (user.encode(), password.encode())
        self._server = Controller(
            self,
            hostname=address,
            port=port,
            ready_timeout=TIMEOUT_S,
            tls_context=create_server_context(self.certificate, key),
            require_starttls=True,
            auth_required=True,
            authenticator=lambda *given: AuthResult(success=tuple(given[-1]) == login, handled=False),
        )

    def __enter__(self) -> Mailbox:
        self._server.start()
        return self

    def __exit__(self, *_error: object) -> None:
        self._server.stop()

    async def handle_RCPT(self, _server, session, envelope, address, _options) -> str:  # noqa: N802 - aiosmtpd's hook
        """Like Postfix with reject_non_fqdn_helo_hostname, which also rejects only at this command."""
        if "." not in session.host_name:
            return f"504 5.5.2 <{session.host_name}>: Helo command rejected: need fully-qualified hostname"
        if address.startswith("unknown@"):
            return "550 5.1.1 No such user"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, _server, _session, envelope) -> str:  # noqa: N802 - aiosmtpd's hook
        message = email.message_from_bytes(envelope.content, policy=email.policy.default)
        text = message.get_body(("plain",)).get_content().replace("\r\n", "\n")
        html = message.get_body(("html",)) is not None
        mail = Mail(time.monotonic(), envelope.mail_from, envelope.rcpt_tos, str(message["Subject"]), text, html)
        print(f"{time.strftime('%T')} mail: {mail.subject}\n{text}", flush=True)
        self.mails.append(mail)
        return "250 OK"

    def since(self, moment: float, subject_end: str = "") -> list[Mail]:
        """Return the mail that arrived after a moment, if its subject ends with `subject_end`."""
        return [mail for mail in self.mails if mail.at >= moment and mail.subject.endswith(subject_end)]
