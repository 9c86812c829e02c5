"""Make the collection importable, and set the defaults of all property-based tests."""

import importlib
from pathlib import Path

from hypothesis import HealthCheck, settings

# Link the checkout into .cache/collections as `make tools` does, so that pytest works on a fresh clone.
LINK = Path(__file__).resolve().parents[1] / ".cache/collections/ansible_collections/nebula/ha"
if not LINK.exists():
    LINK.parent.mkdir(parents=True, exist_ok=True)
    LINK.symlink_to("../../../..")
    # pyproject.toml has already put .cache/collections on the path, and Python has cached that it does not exist.
    importlib.invalidate_caches()

# Tests run in parallel, so limits on elapsed time would measure the host's load.
settings.register_profile("nebula", derandomize=True, deadline=None, suppress_health_check=[HealthCheck.too_slow])
settings.load_profile("nebula")
