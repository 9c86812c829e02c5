# SPDX-License-Identifier: Apache-2.0
import pytest

# Enable pytest's assertion details in the helper module.
pytest.register_assert_rewrite(f"{__name__}.clouds")
