"""Cache the bytecode of Ansible modules on every lab host, so that each is compiled once instead of per task.

A module arrives as a zip archive of sources, and Python caches nothing that it compiles from one. Compiling takes
nearly half of a module's time, and site.yml runs hundreds. image.py installs this file in the base image, where every
Python process loads it at startup, so it must have no expensive imports.
"""

import _imp  # private to importlib: hashes a source, and sets the file name of a code object
import marshal
import os
import zipimport
from types import CodeType

KEPT = "/var/cache/compiled"  # owned by root, so only root writes to the cache

imp = vars(_imp)
archives = vars(zipimport)
compile_source = archives["_compile_source"]


def compiled(path: str, source: bytes, *name: str) -> CodeType:  # Python 3.15 also passes the module's name
    kept = f"{KEPT}/{imp['source_hash'](0, source).hex()}"
    try:
        with open(kept, "rb") as stream:  # noqa: PTH123 importing pathlib would cost more than this saves
            code: CodeType = marshal.loads(stream.read())  # noqa: S302 as trusted as Python's own .pyc files
        imp["_fix_co_filename"](code, path)
    except OSError:
        code = compile_source(path, source, *name)
        keep(code, kept)
    return code


def keep(code: CodeType, kept: str) -> None:
    part = f"{kept}.{os.getpid()}"
    try:
        with open(part, "wb") as stream:  # noqa: PTH123
            marshal.dump(code, stream)
        os.replace(part, kept)  # noqa: PTH105
    except OSError:
        return  # not root, or the disk is full: compile again next time


archives["_compile_source"] = compiled
