"""Long commands report progress, and end only when they stall."""

import os
import select

import pytest
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud import transfer as module
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.system import CloudError, Command, UnresponsiveError
from ansible_collections.nebula.ha.plugins.daemons.lib.cloud.transfer import Progress, StallWatch, transfer


def shell(script):
    return Command(["sh", "-c", script], title="The script")


def test_slow_counter_never_stalls_and_heartbeats_do():
    now = [0]
    slow, idle = (StallWatch(100, least=10, clock=lambda: now[0]) for _watch in range(2))
    for now[0] in range(0, 10**5, 5):
        assert not slow.is_stalled(now[0] // 5)
        if now[0] <= 100:
            assert idle.is_stalled(now[0] // 20) == (now[0] == 100)


@pytest.mark.parametrize(
    ("progress", "text"),
    [
        (Progress(2**30, 2**40, 10), "1.0 GiB of 1.0 TiB, about 2 h 50 min left"),
        (Progress(0, 2**21, 10), "0 MiB of 2 MiB"),
        (Progress(2**21, 0, 10), "2 MiB"),
    ],
)
def test_progress_has_an_estimate_when_rate_and_total_are_known(progress, text):
    assert str(progress) == text


def test_pipeline_reports_the_bytes_that_its_consumer_has_read(tmp_path, monkeypatch):
    monkeypatch.setattr(module, "SAMPLE_S", 0.02)
    seen = tmp_path / "seen"
    producer = shell(f"head -c 3000000 /dev/zero; until [ -e {seen} ]; do sleep 0.02; done")
    output = transfer(producer, Command(["wc", "-c"]), report=lambda progress: progress.done >= 3e6 and seen.touch())
    assert int(output) == 3e6


def test_stalled_command_is_killed_with_its_children(tmp_path):
    fifo = tmp_path / "fifo"
    os.mkfifo(fifo)
    with os.fdopen(os.open(fifo, os.O_RDONLY | os.O_NONBLOCK), "rb") as reader:
        ticks = iter(range(1, 10**9))
        script = shell(f"(echo no route >&2; echo started; exec sleep 600 2>&3) 3>{fifo} & wait")
        with pytest.raises(UnresponsiveError, match=r"The script made no progress for 0\.1 s: no route"):
            transfer(script, measure=lambda output: 0 if output else next(ticks), stall_s=0.1)
        assert select.select([reader], [], [], 60)[0]
        assert reader.read() == b""


def test_failed_producer_fails_the_pipeline():
    with pytest.raises(CloudError, match="The script failed: broken"):
        transfer(shell("echo broken >&2; exit 1"), Command(["cat"]))
