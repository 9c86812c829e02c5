# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Access the files of the backup location with rclone 1.60 or later, which needs no repository password."""

from __future__ import annotations

from ....module_utils._backup.location import S3, Location

# The directory in which each host with a copy leaves a file with the Unix time of its last complete pull.
RECEIPTS = "copies"
RCLONE = ("rclone", "--config=/dev/null", "--quiet", "--log-format=", "--contimeout=20s", "--low-level-retries=3")


def locate(location: Location, path: str = "") -> str:
    """Return rclone's name for a path below the location."""
    return f":{location.kind}:{location.path}/{path}"


def build_environment(location: Location, s3_key: str, s3_secret: str, s3_region: str) -> dict[str, str]:
    """Return the backend's options as variables, which keeps the secret off the command line."""
    if location.kind == S3:
        options = {
            "PROVIDER": "AWS" if location.region else "Other",
            "ENDPOINT": f"{location.scheme}://{location.authority}",
            "REGION": s3_region or location.region,
            "ACCESS_KEY_ID": s3_key,
            "SECRET_ACCESS_KEY": s3_secret,
            "NO_CHECK_BUCKET": "true",
        }
    else:
        options = {
            "HOST": f"[{location.host}]" if ":" in location.host else location.host,
            "PORT": str(location.port or 22),
            "USER": location.user,
            "SHELL_TYPE": "none",
            "DISABLE_HASHCHECK": "true",
            "SKIP_LINKS": "true",
        }
    return {f"RCLONE_{location.kind.upper()}_{name}": value for name, value in options.items()}
