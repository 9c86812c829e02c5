"""The map of a qcow2 chain yields the same disk as QEMU reads."""

import random
import subprocess

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup.restore import qcow2_map
from ansible_collections.nebula.ha.plugins.daemons.backup.restore.chain import Chain


def qemu(*arguments):
    subprocess.run(list(map(str, arguments)), check=True, capture_output=True)


@pytest.mark.parametrize("seed", range(6))
def test_random_chain_of_resized_layers_reads_as_in_qemu(tmp_path, seed):
    generator, files = random.Random(seed), []
    for index in range(4):
        sectors, path = generator.randint(300, 1500), tmp_path / str(index)
        options = (
            f"cluster_size={generator.choice([512, 4096, 65536])},compat={generator.choice(['0.10', '1.1', '1.1'])}"
        )
        backing = ["-F", "qcow2", "-b", files[-1]] if files else []
        qemu("qemu-img", "create", "-f", "qcow2", "-o", options, *backing, path, 512 * sectors)
        writes = []
        for pattern in range(1, generator.randint(2, 12)):
            start = generator.randrange(sectors)
            length = min(generator.randint(1, 260), sectors - start)
            kind = generator.choice([f"-P {16 * index + pattern}"] * 3 + ["-z", "-z -u"])
            writes.append(f"-cwrite {kind} {512 * start} {512 * length}")
        qemu("qemu-io", "-t", "unsafe", "-f", "qcow2", *writes, path)
        files.append(path)
    qemu("qemu-img", "convert", "-O", "raw", files[-1], tmp_path / "raw")
    chain = Chain(files, b"".join(qcow2_map.map_chain(files)))
    position, disk, end = 512 * generator.randrange(50), bytearray(chain.size()), 0
    for start, length, layer, offset in chain.extents(position):
        assert start >= max(end, position)
        end = start + length
        disk[start:end] = files[layer].read_bytes()[offset : offset + length].ljust(length, b"\0")
    assert disk[position:] == (tmp_path / "raw").read_bytes()[position:]


@pytest.mark.parametrize(
    ("options", "error"),
    [
        (["raw"], "no plain qcow2"),
        (["qcow2", "-o", "extended_l2=on"], "no plain qcow2"),
        (["qcow2", "-c"], "compressed"),
    ],
)
def test_file_that_cannot_be_mapped_is_refused(tmp_path, options, error):
    (tmp_path / "raw").write_bytes(b"data" * 2**14)
    qemu("qemu-img", "convert", "-f", "raw", "-O", *options, tmp_path / "raw", tmp_path / "disk")
    with pytest.raises(OSError, match=error):
        list(qcow2_map.map_chain([tmp_path / "disk"]))
