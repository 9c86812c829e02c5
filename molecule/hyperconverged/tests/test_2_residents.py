"""SIGSTOP to each resident program in turn ends with its restart, or with its name in health."""

import pytest

from tests.support.guests.cloud import Site
from tests.support.residents import check_frozen_programs

pytestmark = pytest.mark.slow


def test_no_frozen_program_goes_unnoticed(site: Site, figures: list[str]) -> None:
    check_frozen_programs(site, figures)
