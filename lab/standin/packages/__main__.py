"""python -m lab.standin.packages OUTDIR [RELEASE...]: build the test double's packages and print their paths."""

from __future__ import annotations

import sys
from pathlib import Path

from . import RELEASES, BuildError, build_all


def main(arguments: list[str]) -> int:
    if not arguments:
        print("usage: python -m lab.standin.packages OUTDIR [RELEASE...]", file=sys.stderr)
        return 2
    try:
        for path in build_all(Path(arguments[0]), arguments[1:] or RELEASES):
            print(path)
    except BuildError as error:
        print(error, file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
