"""SIGSTOP to each resident program in turn. It needs a healthy cloud, so no other file may run meanwhile."""

from tests.support.guests.cloud import Site
from tests.support.residents import check_frozen_programs


def test_no_frozen_program_goes_unnoticed(site: Site, figures: list[str]) -> None:
    check_frozen_programs(site, figures)
