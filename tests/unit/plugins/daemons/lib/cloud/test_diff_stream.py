"""The stream between a restore's reader and writer carries exactly the extents' data."""

import fcntl
import io
import itertools
import os
import random

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup.restore.chain import Extent, split
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud import diff_stream


def encode(records):
    stream = io.BytesIO()
    diff_stream.encode(records, stream)
    return stream.getvalue()


def test_stream_enlarges_its_pipe():
    reading, writing = os.pipe()
    with os.fdopen(reading, "rb") as source, os.fdopen(writing, "wb") as sink:
        diff_stream.encode([], sink)
        assert fcntl.fcntl(source, fcntl.F_GETPIPE_SZ) == 2**20


@pytest.mark.parametrize("seed", range(20))
def test_random_extents_survive_batching_and_the_stream(tmp_path, monkeypatch, seed):
    generator = random.Random(seed)
    monkeypatch.setattr(diff_stream, "PIECE", 7)
    data = bytes(20) + generator.randbytes(200)
    (tmp_path / "file").write_bytes(data)
    extents = [Extent(50 * n, generator.randint(1, 50), 0, generator.randrange(150)) for n in range(10)]
    expected, written = bytearray(500), bytearray(500)
    for start, length, _layer, offset in extents:
        expected[start : start + length] = data[offset : offset + length]
    limit = generator.randint(40, 200)
    for batch in split(extents, itertools.repeat(limit)):
        assert sum(extent.length for extent in batch) <= limit
        stream = encode(diff_stream.read_extents([tmp_path / "file"], batch))
        for start, piece in diff_stream.decode(io.BytesIO(stream)):
            assert any(piece)
            written[start : start + len(piece)] = piece
    assert written == expected


def test_interleaved_increments_are_read_file_by_file_with_one_reader_for_each_piece(tmp_path, monkeypatch):
    monkeypatch.setattr(diff_stream, "PIECE", 8)
    extents = [Extent(10 * n, 3, n % 2, 3 * (n // 2)) for n in range(6)]
    assert diff_stream.plan_reads(extents) == [
        [(0, 3, 0, 0), (20, 3, 0, 3), (40, 2, 0, 6)],
        [(42, 1, 0, 8)],
        [(10, 3, 1, 0), (30, 3, 1, 3), (50, 2, 1, 6)],
        [(52, 1, 1, 8)],
    ]
    files = [tmp_path / "base", tmp_path / "increment"]
    files[0].write_bytes(b"123456789")
    files[1].write_bytes(b"abcdefghi")
    assert b"".join(data for _start, data in diff_stream.read_extents(files, extents)) == b"123456789abcdefghi"


def test_every_truncated_stream_is_an_error():
    stream = encode([(5, b"data"), (20, b"e")])
    for length in range(len(stream)):
        with pytest.raises(OSError, match="ends early"):
            list(diff_stream.decode(io.BytesIO(stream[:length])))


def test_truncated_file_is_an_error(tmp_path):
    (tmp_path / "file").write_bytes(b"data")
    with pytest.raises(OSError, match="ends early"):
        list(diff_stream.read_extents([tmp_path / "file"], [Extent(0, 2**17, 0, 0)]))
