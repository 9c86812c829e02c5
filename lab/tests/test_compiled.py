"""The bytecode cache for Ansible modules on lab hosts."""

from __future__ import annotations

import subprocess
import sys
import zipfile
from pathlib import Path

from lab.hosts import image

# Run a module as Ansible does: from an archive at the front of sys.path, in a new process each time.
RUN = """
import sys
sys.path.insert(0, {hosts!r})
import compiled
compiled.KEPT = {kept!r}
sys.path.insert(0, {archive!r})
import module
print(module.said(), module.said.__code__.co_filename)
"""


def run(tmp_path: Path, source: str, name: str = "module.zip") -> list[str]:
    archive = tmp_path / name
    with zipfile.ZipFile(archive, "w") as writer:
        writer.writestr("module.py", source)
    script = RUN.format(hosts=str(Path(image.__file__).parent), kept=str(tmp_path / "kept"), archive=str(archive))
    return subprocess.run([sys.executable, "-c", script], check=True, capture_output=True, text=True).stdout.split()


def kept(tmp_path: Path) -> list[Path]:
    return sorted((tmp_path / "kept").iterdir())


def test_ansible_module_is_compiled_once_and_then_run_from_the_cache(tmp_path: Path) -> None:
    (tmp_path / "kept").mkdir()
    first, second = (f"def said():\n    return '{word}'\n" for word in ("one", "two"))
    assert run(tmp_path, first) == ["one", f"{tmp_path}/module.zip/module.py"]
    (of_first,) = kept(tmp_path)
    assert run(tmp_path, second)[0] == "two", "a different source must not use the first one's cache entry"
    (of_second,) = set(kept(tmp_path)) - {of_first}
    # Swapping the entries of the bytecode cache proves that the cached code is what runs.
    of_first.write_bytes(of_second.read_bytes())
    assert run(tmp_path, first, "later.zip") == ["two", f"{tmp_path}/later.zip/module.py"]


def test_ansible_module_runs_without_a_cache_directory(tmp_path: Path) -> None:
    assert run(tmp_path, "def said():\n    return 'one'\n")[0] == "one"
