"""Which segments a backup reads. tests/support/backup/random_history.py tests Ceph, FUSE and restic themselves."""

import random
from dataclasses import dataclass, field

import pytest
from ansible_collections.nebula.ha.plugins.daemons.block_backup.index import UNREAD, Index, plan
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.diff_stream import SEGMENT


@dataclass
class Disk:
    data: dict = field(default_factory=lambda: {0: b"a", 1: b"b", 300: b"c"})
    size: int = 300 * SEGMENT + 512
    changed: tuple = ()
    # The segments that the object map lacks.
    unmapped: tuple = ()
    snapshot: str = "base"
    identity: str = "image"

    def has_snapshot(self, name):
        return name == self.snapshot

    def list_allocated(self, exact):
        return sorted(one for one in self.data if exact or one not in self.unmapped)

    def list_changed(self, _since, _runs):
        return self.changed

    def read(self, segment):
        return self.data.get(segment, b"\0")


def back_up(disk, base=None, now=1):
    """Return the stored index, and the segments that restic reads."""
    index, _doubt = plan(disk, base, now, random.Random(0))
    read = [segment for segment, mtime in zip(index.segments, index.mtimes, strict=True) if mtime == now]
    assert all(index.accept(segment, disk.read(segment)) for segment in read)
    assert UNREAD not in index.checksums
    return Index.parse(index.serialize()), read


CASES = {
    "unchanged": (Disk(), []),
    "written, discarded and allocated": (Disk({1: b"x", 7: b"y", 300: b"c"}, changed=(0, 1)), [1, 7]),
    "grown": (Disk(size=400 * SEGMENT), [300]),
    "replaced": (Disk(identity="clone"), [0, 1, 300]),
    "base lost": (Disk(snapshot="other"), [0, 1, 300]),
    "changed unnoticed": (Disk({0: b"x", 1: b"y", 300: b"z"}), [0, 1, 300]),
}


@pytest.mark.parametrize("case", CASES)
def test_second_backup_reads_the_changes_and_in_doubt_everything(case):
    disk, expected = CASES[case]
    assert back_up(disk, back_up(Disk())[0], now=2)[1] == expected


def test_object_map_that_hides_data_is_not_trusted_again():
    disk, index, counts = Disk(dict.fromkeys(range(301), b"a"), unmapped=tuple(range(1, 301))), None, []
    for now in (1, 2, 3):
        index, read = back_up(disk, index, now)
        counts.append((len(index.segments), len(read)))
    assert counts == [(1, 1), (301, 301), (301, 0)]


def test_damaged_index_is_never_taken_for_another():
    index, chance = back_up(Disk())[0], random.Random(0)
    for position in range(len(stored := index.serialize())):
        assert Index.parse(stored[:position]) is None
        assert Index.parse(stored[:position] + chance.randbytes(1) + stored[position + 1 :]) in (None, index)
