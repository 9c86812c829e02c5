# SPDX-License-Identifier: Apache-2.0
import pytest

# Enable pytest's assertion details in the helper modules.
pytest.register_assert_rewrite(f"{__name__}.clouds", f"{__name__}.messages")
