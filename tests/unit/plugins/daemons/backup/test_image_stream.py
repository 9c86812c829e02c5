"""An image's stream holds only allocated data, and can be unpacked in parts."""

import io
import json
import random

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import image_stream
from ansible_collections.nebula.ha.plugins.daemons.backup.image_stream import POSITION, FileTarget, Unpacker, pack_files


def pack(*paths):
    output = io.BytesIO()
    pack_files([str(path) for path in paths], output)
    return output.getvalue()


def describe(root):
    def read(path):
        return path.readlink() if path.is_symlink() else path.is_file() and (path.read_bytes(), path.stat().st_mtime_ns)

    return {path.relative_to(root): (read(path), path.lstat().st_mode) for path in root.rglob("*")}


def test_holes_and_written_zeros_are_neither_packed_nor_allocated(tmp_path):
    with (tmp_path / "thin").open("wb") as file:
        file.write(bytes(2**22))
        file.seek(2**40)
        file.write(b"data")
        file.truncate(2**41)
    stream = pack(tmp_path / "thin")
    assert len(stream) < 2**20
    Unpacker(io.BytesIO(stream), {}).unpack(FileTarget(f"{tmp_path}/new"))
    (restored,) = (tmp_path / "new").rglob("thin")
    assert (restored.stat().st_size, restored.stat().st_blocks * 512 < 2**20) == (2**41, True)
    with restored.open("rb") as file:
        file.seek(2**40 - 1)
        assert file.read(6) == b"\0data\0"


@pytest.mark.parametrize("seed", range(8))
def test_stream_that_is_cut_anywhere_fails_and_continues_from_its_position(tmp_path, monkeypatch, seed):
    monkeypatch.setattr(image_stream, "BLOCK", 1024)
    monkeypatch.setattr(image_stream, "CHECKPOINT", 2000)
    monkeypatch.setattr(image_stream.os, "fsync", lambda _descriptor: None)
    chance, source, new = random.Random(seed), tmp_path / "source", tmp_path / "new"
    (source / "disk.snap").mkdir(parents=True)
    (source / "disk.snap/self").symlink_to(".")
    for name in ("disk", "disk.snap/0", "disk.snap/line\nfeed"):
        parts = (
            chance.choice([bytes, chance.randbytes])(chance.randrange(3000)) for _part in range(chance.randrange(9))
        )
        (source / name).write_bytes(b"".join(parts))
        (source / name).chmod(chance.choice([0o440, 0o660]))
    stream, position = pack(source / "disk", source / "disk.snap"), {"offset": 0}
    for cut in [*sorted(chance.sample(range(len(stream)), 5)), len(stream) - 1]:
        with pytest.raises(ValueError, match="ends early"):
            Unpacker(io.BytesIO(stream[position["offset"] : cut]), position).unpack(FileTarget(str(new)))
        position = json.loads((new / POSITION).read_text()) if (new / POSITION).exists() else position
        assert cut - position["offset"] < 4000
    Unpacker(io.BytesIO(stream[position["offset"] :]), position).unpack(FileTarget(str(new)))
    assert describe(new / source.relative_to("/")) == describe(source)
