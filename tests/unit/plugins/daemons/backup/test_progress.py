"""The progress of a VM's backup, read from its staging directory."""

import random

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup.progress import EXPORT, PROBE, UPLOAD, Sample, parse

from .test_driver_scripts import run_script

STATUS = '{"message_type":"status","percent_done":0.5,"total_files":2,"total_bytes":8%s}\n'
STAGED = {"disk.0.0": "12345", "disk.1.0": "123", "vm.xml": "record"}


@pytest.mark.parametrize(
    ("files", "uploading", "expected"),
    [
        ({"vm.xml": "record"}, False, Sample(EXPORT, 0, 0)),
        (STAGED, False, Sample(EXPORT, 8, 8)),
        ({**STAGED, "progress.disk.1.0": "10 40\n"}, False, Sample(EXPORT, 15, 45)),
        ({**STAGED, "progress.upload": STATUS % ""}, True, Sample(UPLOAD, 0, 8)),
        ({**STAGED, "progress.upload": STATUS % ',"bytes_done":4'}, True, Sample(UPLOAD, 4, 8)),
        ({**STAGED, "progress.upload": STATUS[:40]}, True, None),
    ],
    ids=["no file yet", "upstream's export", "export", "upload begins", "upload", "status is being written"],
)
def test_progress_follows_the_staged_files(tmp_path, files, uploading, expected):
    for name, content in files.items():
        (tmp_path / name).write_text(content)
    output = run_script(tmp_path, "set +e" + PROBE.format(directory=tmp_path), pgrep=str(uploading).lower()).stdout
    assert parse(output) == expected


def test_progress_is_unknown_without_a_staging_directory(tmp_path):
    assert parse(run_script(tmp_path, PROBE.format(directory=tmp_path / "backup")).stdout) is None


def test_truncated_lines_never_raise_or_exceed_the_real_progress():
    generator = random.Random(1)
    lines = ["size disk.0.0 500", "progress.disk.0.0:400 500", "progress.upload:" + STATUS % ',"bytes_done":300']
    for _case in range(500):
        found = parse("\n".join(["begun", *(line[: generator.randrange(2 * len(line))] for line in lines)]))
        assert found is None or 0 <= found.done <= 500
