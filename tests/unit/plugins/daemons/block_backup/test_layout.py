"""A directory of segments, as each of its readers sees it."""

import random
import subprocess
from array import array

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup.restore import qcow2_map, view
from ansible_collections.nebula.ha.plugins.daemons.backup.restore.chain import Chain
from ansible_collections.nebula.ha.plugins.daemons.block_backup.index import Index
from ansible_collections.nebula.ha.plugins.daemons.block_backup.layout import build_disk
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.diff_stream import CLUSTER, SEGMENT, read_extents
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.file_tree import File

from ..backup.test_drivers import ruby

PIECE = random.Random(0).randbytes(CLUSTER)
DISK = PIECE + bytes(3 * SEGMENT - 2 * CLUSTER) + PIECE + PIECE


def write(node, path):
    if isinstance(node, File):
        path.write_bytes(node.open()(0, node.size))
    else:
        path.mkdir()
        for name, child in node.entries().items():
            write(child, path / name)


@pytest.fixture(name="source")
def fixture_source(tmp_path):
    index = Index("", "", len(DISK), segments=array("q", [0, 2, 3]), mtimes=array("q", [1] * 3))
    write(build_disk(index, lambda one: DISK[one * SEGMENT : (one + 1) * SEGMENT], 1), tmp_path / "blocks.0")
    files = [f"{tmp_path}/blocks.0"]
    return Chain(files, b"".join(qcow2_map.map_chain(files)))


def download(directory):
    script = ruby(f"""
        class Restic; end
        require 'nebula_restic_blocks'
        print NebulaResticBlocks.convert_sh('tar -cC {directory} blocks.0', '{directory}/disk.0.0')
    """)
    return subprocess.run(["bash"], input=script, text=True, capture_output=True, check=False)


def test_restore_writes_only_the_clusters_with_data(source):
    written = dict(read_extents(source.files, source.extents(0)))
    assert written == dict.fromkeys([0, 3 * SEGMENT - CLUSTER, 3 * SEGMENT], PIECE)


def test_view_reads_across_holes_segments_and_the_end(source):
    read, chance = view.build_reader(source), random.Random(0)
    for _ in range(100):
        start = max(chance.randrange(4) * SEGMENT + chance.randint(-2 * CLUSTER, 2 * CLUSTER), 0)
        assert read(start, 2 * CLUSTER) == DISK[start : start + 2 * CLUSTER]


@pytest.mark.usefixtures("source")
def test_opennebula_gets_a_qcow2_file(tmp_path):
    assert download(tmp_path).returncode == 0
    subprocess.run(["qemu-img", "convert", "-f", "qcow2", tmp_path / "disk.0.0", tmp_path / "raw"], check=True)
    assert (tmp_path / "raw").read_bytes() == DISK


@pytest.mark.parametrize("damage", [["rm"], ["truncate", "--size=-1"]])
def test_lost_data_is_not_restored_as_zeroes(tmp_path, source, damage):
    subprocess.run([*damage, tmp_path / "blocks.0/0/2"], check=True)
    with pytest.raises(OSError, match="0/2"):
        list(read_extents(source.files, source.extents(0)))
    assert "lacks a part" in download(tmp_path).stderr
    assert [path.name for path in tmp_path.iterdir()] == ["blocks.0"]


@pytest.mark.parametrize(
    ("kind", "driver", "is_nested"), [("RBD", "qcow2", True), ("RBD", "raw", False), ("FILE", "qcow2", False)]
)
def test_record_decides_whether_opennebula_gets_the_content_of_a_qcow2_file(tmp_path, kind, driver, is_nested):
    def convert(source_format, source, target_format, target):
        subprocess.run(
            ["qemu-img", "convert", "-f", source_format, "-O", target_format, source, target], cwd=tmp_path, check=True
        )
        return (tmp_path / target).read_bytes()

    (tmp_path / "data").write_bytes(PIECE)
    container = convert("raw", "data", "qcow2", "container")
    convert("raw", "container", "qcow2", "saved")
    disk = f"<DISK><DISK_ID>2</DISK_ID><DISK_TYPE>{kind}</DISK_TYPE><DRIVER>{driver}</DRIVER></DISK>"
    path = ruby(f"""
        class Restic
            def safe_get(*) = 'YES'
            def pull_chain(*) = {{}}
            def read_other(*) = ['<VM><TEMPLATE>{disk}</TEMPLATE></VM>'].pack('m')
        end
        class Backend < Restic
            def repo_command(_name, script) = Struct.new(:code).new(system(script) ? 0 : 1)
            def downloader_commands(path, _directory) = path
        end
        require 'nebula_restic_blocks'
        restic = Backend.new
        restic.pull_chain(['0123abcd'], '2', nil, '{tmp_path}')
        print restic.downloader_commands('{tmp_path}/saved', '{tmp_path}')
    """)
    assert convert("qcow2", path, "raw", "restored") == (PIECE if is_nested else container)
