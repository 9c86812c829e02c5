# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test Alertmanager's mail settings without sending mail, so that a cloud without alerts notices wrong ones."""

from __future__ import annotations

import contextlib
import smtplib
import ssl
from base64 import b64encode
from collections.abc import Mapping
from typing import Any

from .config import IMPLICIT_TLS_PORT

FIRST_ERROR_CODE, FIRST_PERMANENT_CODE, CHALLENGE_CODE = 400, 500, 334


class MailError(Exception):
    """The mail server would not accept an alert. `permanent` is true if its reply says that a retry is useless."""

    def __init__(self, message: str, permanent: bool = False) -> None:
        super().__init__(message)
        self.permanent = permanent


def is_login_rejected(message: str) -> bool:
    """Return whether a message reports a rejected login, each repetition of which may count toward a lockout."""
    return "the server rejects the login" in message


def verify_mail(mail: Mapping[str, Any], timeout: float) -> None:
    """Hold Alertmanager's dialog for an entry of its email_configs, and quit before the message."""
    host, _colon, port = mail["smarthost"].rpartition(":")
    # Alertmanager trusts any certificate in the system's store, without the strict checks of Python's default context.
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    context.load_default_certs()
    try:
        with contextlib.closing(_connect(host, int(port), mail["hello"], timeout, context)) as client:
            try:
                _offer_mail(client, mail, context)
            finally:
                with contextlib.suppress(OSError):
                    client.quit()
    except ssl.SSLCertVerificationError as error:
        raise MailError(f"the certificate of {host} is not trusted ({error.verify_message})") from None
    except smtplib.SMTPResponseException as error:
        text = error.smtp_error
        raise _describe("the connection", error.smtp_code, text if isinstance(text, bytes) else text.encode()) from None
    except OSError as error:
        raise MailError(f"the connection to {mail['smarthost']} failed ({error.strerror or error})") from None


def _connect(host: str, port: int, hello: str, timeout: float, context: ssl.SSLContext) -> smtplib.SMTP:
    if port == IMPLICIT_TLS_PORT:
        return smtplib.SMTP_SSL(host, port, hello, timeout=timeout, context=context)
    try:
        return smtplib.SMTP(host, port, hello, timeout)
    except smtplib.SMTPServerDisconnected:
        raise MailError(f"{host}:{port} sends no greeting; if it begins with TLS, use port 465 or 587") from None


def _offer_mail(client: smtplib.SMTP, mail: Mapping[str, Any], context: ssl.SSLContext) -> None:
    _greet(client)
    if mail["require_tls"]:
        if not client.has_extn("starttls"):
            raise MailError("the server does not offer STARTTLS")
        client.starttls(context=context)
        _greet(client)
    if mail.get("auth_username") and client.has_extn("auth"):
        _log_in(client, mail["auth_username"], mail["auth_password"])
    _expect(client.mail(mail["from"]), f"the sender {mail['from']}")
    for recipient in mail["to"].split(", "):
        _expect(client.rcpt(recipient), f"the recipient {recipient}")


def _greet(client: smtplib.SMTP) -> None:
    if client.ehlo()[0] >= FIRST_ERROR_CODE:
        _expect(client.helo(), f"the greeting {client.local_hostname}")


def _log_in(client: smtplib.SMTP, user: str, password: str) -> None:
    """Use the first mechanism that Alertmanager knows. smtplib's login allows only ASCII, and tries every mechanism."""
    responses = {"PLAIN": [f"\0{user}\0{password}"], "LOGIN": [user, password]}
    mechanism = next((name for name in client.esmtp_features["auth"].split() if name in responses), None)
    if mechanism is None:
        raise MailError("the server offers neither the login mechanism PLAIN nor LOGIN")
    encoded = [b64encode(response.encode()).decode() for response in responses[mechanism]]
    code, text = client.docmd("AUTH", mechanism)
    for response in encoded:
        if code == CHALLENGE_CODE:
            code, text = client.docmd(response)
    # A reply may quote the command.
    _expect((code, text.replace(encoded[-1].encode(), b"...")), f"the login of {user}")


def _expect(reply: tuple[int, bytes], what: str) -> None:
    if reply[0] >= FIRST_ERROR_CODE:
        raise _describe(what, *reply)


def _describe(what: str, code: int, text: bytes) -> MailError:
    words = " ".join(text.decode("utf-8", "replace").split())
    return MailError(f"the server rejects {what} ({code} {words:.200})", code >= FIRST_PERMANENT_CODE)
