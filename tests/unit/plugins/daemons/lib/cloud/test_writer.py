"""The command that writes a stream into an image."""

import io
import os
import subprocess
import xml.etree.ElementTree as ET

from ansible_collections.nebula.ha.plugins.daemons.lib.cloud import diff_stream, writer
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.model import DISABLED, Image

# Opens the argument before the image as a path.
RBD = '#!/bin/sh\nshift $(($# - 2)); exec dd if="$1" of="$2" status=none\n'


def test_rbd_gets_the_stream_by_a_path_for_few_and_parallel_writes(tmp_path, monkeypatch):
    monkeypatch.setattr(writer, "LOCKS", tmp_path)
    (tmp_path / "rbd").write_text(RBD)
    (tmp_path / "rbd").chmod(0o755)
    diff_stream.encode([(5, b"data")], stream := io.BytesIO())
    image = Image(1, "", DISABLED, 1, str(tmp_path / "image"))
    command = writer.build_writer(image, ET.fromstring("<DATASTORE><DS_MAD>ceph</DS_MAD></DATASTORE>"))
    assert "--sparse-size=65536" in command.arguments
    environment = {**os.environ, "PATH": f"{tmp_path}:{os.environ['PATH']}"}
    subprocess.run(command.arguments, input=stream.getvalue(), env=environment, check=True)
    assert (tmp_path / "image").read_bytes() == stream.getvalue()
