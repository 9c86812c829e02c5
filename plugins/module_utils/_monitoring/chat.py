# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognize the webhook of a chat service, and configure Alertmanager's integration for it. No I/O.

Errors never quote the URL, which contains a token.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Any
from urllib.parse import parse_qsl, unquote, urlsplit

from .._inventory.errors import InvalidValueError

AUTO, WEBHOOK = "auto", "webhook"
ADAPTER = "use the URL of an adapter for Alertmanager's webhook, or send alerts by mail"
# The first release of Alertmanager with each integration that 0.25 lacks, and with Telegram's topics.
FIRST_RELEASE = {"msteams": (0, 26), "msteamsv2": (0, 28)}
TOPICS_RELEASE = (0, 28)
TELEGRAM_PATH = r"/bot(\d+:[\w-]+)(?:/sendMessage)?/?"


@dataclass(frozen=True)
class Service:
    """A chat service, with patterns for its hosts and for the paths of its webhooks."""

    name: str
    hosts: str
    path: str = ".*"
    # Empty if Alertmanager has no integration for these URLs.
    integration: str = ""
    # How to get a usable URL instead.
    fix: str = ADAPTER


_SLACK, _DISCORD = r"slack(-gov)?\.com", r"discord(app)?\.com"
_DISCORD_PATH = r"/api(/v\d+)?/webhooks/\d+/[\w-]+"
_WORKFLOWS = r"logic\.azure\.(com|us)|api\.(gov\.|high\.)?powerplatform\.(com|microsoft\.us)"
_COPY = "create a webhook for the channel, and copy its whole URL"
_TELEGRAM_FORM = "write it as https://api.telegram.org/botTOKEN/sendMessage?chat_id=ID"
# The first match counts.
SERVICES = (
    Service("Slack", _SLACK, r"/services/.+", "slack"),
    # Slack's Workflow Builder takes its variables from any JSON.
    Service("Slack", _SLACK, r"/(triggers|workflows)/.+", WEBHOOK),
    Service("Slack", _SLACK, fix=_COPY),
    Service("Discord", _DISCORD, f"{_DISCORD_PATH}/?", "discord"),
    Service("Discord", _DISCORD, f"{_DISCORD_PATH}/slack", "slack"),
    Service("Discord", _DISCORD, fix=_COPY),
    Service("Telegram", r"api\.telegram\.org", integration="telegram"),
    Service("Telegram", r"t\.me|telegram\.org", fix=_TELEGRAM_FORM),
    Service("Microsoft Teams", _WORKFLOWS, r".*/workflows/[^/]+/triggers/manual/paths/invoke/?", "msteamsv2"),
    Service("Microsoft Teams", r"(webhook|outlook)\.office(365)?\.(com|us)", integration="msteams"),
    Service("Microsoft Teams", r"teams\.(microsoft\.com|cloud\.microsoft)", fix=_COPY),
    Service("Google Chat", r"chat\.googleapis\.com"),
    Service("Webex", r"webexapis\.com"),
    Service("Lark", r"open\.(larksuite\.com|feishu\.cn)", r"/open-apis/bot/.*"),
    Service("DingTalk", r"oapi\.dingtalk\.com"),
    Service("WeCom", r"qyapi\.weixin\.qq\.com"),
)

# The content of mail.tmpl, but in variables, because the output of a named template cannot be escaped or truncated.
_TITLE = (
    '{{ $s := printf "[%s] Resolved: %s" .CommonLabels.cloud (index .Alerts 0).Annotations.summary }}'
    '{{ with .Alerts.Firing }}{{ $s = printf "[%s] %s" $.CommonLabels.cloud (index . 0).Annotations.summary }}{{ end }}'
)
_TEXT = (
    '{{ $s := "" }}{{ range .Alerts.Firing }}{{ $s = printf "%s%s\\n\\n" $s .Annotations.description }}{{ end }}'
    '{{ range .Alerts.Resolved }}{{ $s = printf "%sResolved: %s\\n" $s .Annotations.summary }}'
    '{{ with .Annotations.history }}{{ $s = printf "%s%s\\n\\n" $s . }}{{ end }}{{ end }}'
)
# Discord rejects a title above 256 characters and a text above 4096, which is also Telegram's limit for both.
_TITLE_LENGTH, _TEXT_LENGTH = 200, 3800
# Messages contain the names of VMs, which must not become links or mentions.
_ENTITIES = ' | reReplaceAll "&" "&amp;" | reReplaceAll "<" "&lt;" | reReplaceAll ">" "&gt;"'
_TEAMS_MARKUP = r' | reReplaceAll `\]([(:])` "] $1" | reReplaceAll `<(\S)` "< $1" | reReplaceAll `\n+` "\n\n"'
_DISCORD_MARKUP = r' | reReplaceAll "([\\\\*_~|`<\\[])" `\$1`'


def find_service(url: str) -> Service | None:
    """Return the chat service that a URL belongs to."""
    parts = urlsplit(url)
    host, path = (parts.hostname or "").rstrip("."), unquote(parts.path)
    matches = (one for one in SERVICES if re.fullmatch(rf"(.+\.)?({one.hosts})", host) and re.fullmatch(one.path, path))
    return next(matches, None)


def choose_integration(url: str, given: str = AUTO) -> str:
    """Return the name of Alertmanager's integration for a webhook, or raise InvalidValueError if none can use it."""
    if given == AUTO:
        service = find_service(url)
        if service and not service.integration:
            raise InvalidValueError(f"Alertmanager cannot send to this URL of {service.name}", service.fix)
        given = service.integration if service else WEBHOOK
    if given == "telegram":
        _parse_telegram(url)
    return given


def find_first_release(integration: str, url: str) -> tuple[int, int]:
    """Return the first release of Alertmanager that can send to a webhook."""
    if integration == "telegram" and "message_thread_id" in _parse_telegram(url):
        return TOPICS_RELEASE
    return FIRST_RELEASE.get(integration, (0, 0))


def configure_target(integration: str, url: str) -> dict[str, Any]:
    """Return an integration's options for the destination and the message."""
    if integration == WEBHOOK:
        return {"url": url}
    if integration == "slack":
        title, text = _build_templates(_ENTITIES)
        # The default link leads to a port that only front-ends reach. An empty mrkdwn_in would include the text.
        plain = {"title_link": "", "fallback": title, "mrkdwn_in": ["pretext"]}
        return {"api_url": url, "title": title, "text": text, **plain}
    if integration == "discord":
        title, text = _build_templates(_DISCORD_MARKUP)
        return {"webhook_url": url, "title": title, "message": text}
    if integration == "telegram":
        return {**_parse_telegram(url), "message": "\n\n".join(_build_templates("")), "parse_mode": ""}
    title, text = _build_templates(_TEAMS_MARKUP)
    return {"webhook_url": url, "title": title, "text": text}


def _build_templates(escape: str) -> tuple[str, str]:
    return (
        f'{_TITLE}{{{{ $s{escape} | printf "%.{_TITLE_LENGTH}s" }}}}',
        f'{_TEXT}{{{{ $s{escape} | printf "%.{_TEXT_LENGTH}s" }}}}',
    )


def _parse_telegram(url: str) -> dict[str, Any]:
    parts = urlsplit(url)
    path, query = re.fullmatch(TELEGRAM_PATH, unquote(parts.path)), dict(parse_qsl(parts.query))
    numbers = {key: query[key] for key in ("chat_id", "message_thread_id") if key in query}
    valid = all(re.fullmatch(r"-?[1-9][0-9]{0,17}", number) for number in numbers.values())
    if not path or "chat_id" not in numbers or not valid:
        raise InvalidValueError("Telegram needs the bot's token and the chat's numeric ID", _TELEGRAM_FORM)
    target = {"api_url": f"{parts.scheme}://{parts.netloc}", "bot_token": path[1]}
    return {**target, **{key: int(number) for key, number in numbers.items()}}
