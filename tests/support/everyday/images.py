"""Image files, and a tenant's attempts to import them."""

from __future__ import annotations

import contextlib
import secrets
import subprocess
from collections.abc import Iterator
from pathlib import Path

from tests.support.everyday.tenant import Tenant, to_xml
from tests.support.guests.cloud import IMAGE_ERROR, Site
from tests.support.zone.api import wait_for


def qemu_img(directory: Path, *arguments: str) -> None:
    subprocess.run(["qemu-img", *arguments], cwd=directory, check=True, capture_output=True)


def refuse_image(tenant: Tenant, **attributes: object) -> str:
    """Return why an image is refused: by the call, or by its copy."""
    template = to_xml({"NAME": secrets.token_hex(4), "TYPE": "DATABLOCK", **attributes})
    try:
        number = tenant.api.call("one.image.allocate", template, tenant.find("datastore", "default"))
    except AssertionError as refusal:
        return str(refusal)
    image = tenant.api.wait_for_copy(number)
    assert image.findtext("STATE") == IMAGE_ERROR, "the image was imported"
    return image.findtext("TEMPLATE/ERROR", "")


@contextlib.contextmanager
def serving_marker(site: Site, host: str) -> Iterator[tuple[int, str]]:
    """Serve the file `marker` on a host's loopback address during the block. Yield the port and the directory."""
    name = f"marker-{secrets.token_hex(4)}"
    directory = f"/run/{name}"
    server = "python3 -u -m http.server --bind 127.0.0.1 0"
    site.shell(
        host,
        f"mkdir {directory} && cd {directory} && printf %1048576s marker >marker && touch log && "
        f"systemd-run -q --unit {name} --same-dir -p RuntimeMaxSec=900 sh -c 'exec {server} >log 2>&1'",
    )
    try:
        script = f"sed -nE 's/^Serving .* port ([0-9]+).*/\\1/p' {directory}/log"
        yield int(wait_for(lambda: site.shell(host, script).strip(), bool, site.timeout, 0.5)), directory
    finally:
        site.shell(host, f"systemctl stop {name}; rm -r {directory}")
