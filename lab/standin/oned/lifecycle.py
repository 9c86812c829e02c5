"""How commands, driver results and monitoring change a VM's state and history. No I/O."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from .guests import (
    BOOT,
    BOOT_FAILURE,
    BOOT_POWEROFF,
    BOOT_UNKNOWN,
    DONE,
    EPILOG,
    EPILOG_FAILURE,
    HOLD,
    MIGRATE,
    POWEROFF,
    PROLOG,
    PROLOG_FAILURE,
    PROLOG_MIGRATE_POWEROFF,
    PROLOG_MIGRATE_UNKNOWN,
    RUNNING,
    SHUTDOWN,
    SHUTDOWN_POWEROFF,
    UNKNOWN,
    Guest,
    HistoryRecord,
)

# Values of ACTION in a history record.
NO_ACTION, MIGRATED, LIVE_MIGRATED, RESUMED, POWERED_OFF, POWERED_OFF_HARD = 0, 1, 2, 11, 19, 20
TERMINATED, TERMINATED_HARD, MONITORED = 27, 28, 44
NOBODY = -1
# Monitoring ignores a VM for this long after it has started or stopped.
IGNORED_S = 30
# For each boot state, the VM's state after a failed start.
BOOTS = {BOOT: BOOT_FAILURE, BOOT_UNKNOWN: UNKNOWN, BOOT_POWEROFF: POWEROFF}
# For each failure state, the state to which a retry returns.
RETRIES = {BOOT_FAILURE: BOOT, PROLOG_FAILURE: PROLOG, EPILOG_FAILURE: EPILOG}
# The VM states in which a driver action is pending.
BUSY = (PROLOG, PROLOG_MIGRATE_POWEROFF, PROLOG_MIGRATE_UNKNOWN, *BOOTS, MIGRATE, SHUTDOWN, SHUTDOWN_POWEROFF, EPILOG)


def _open_record(guest: Guest, record: HistoryRecord, now: int) -> Guest:
    """Close the last history record, and open a running one on the host of `record`."""
    return guest.recorded(ended=now).on(record.host, record.name, record.tm_mad, now).recorded(run_began=now)


def apply_action(guest: Guest, action: str, user: int, now: int) -> Guest | None:
    """Apply one.vm.action. Return None if the VM's state does not allow the action."""
    state, up = guest.state, guest.state in (RUNNING, UNKNOWN)
    if action == "resume" and state == UNKNOWN:
        return replace(guest, state=BOOT_UNKNOWN)
    if action == "terminate-hard" and state == HOLD:
        return replace(guest, state=DONE)
    if action == "resume" and state == POWEROFF:
        # oned switches to the VM's owner for the quota check, and records that user.
        guest, state, code, user = (
            _open_record(guest, guest.history[-1], now),
            BOOT_POWEROFF,
            RESUMED,
            guest.owner.uid,
        )
    elif action == "poweroff" and up:
        state, code = SHUTDOWN_POWEROFF, POWERED_OFF
    elif action == "poweroff-hard" and (up or state == SHUTDOWN_POWEROFF):
        state, code = SHUTDOWN_POWEROFF, POWERED_OFF_HARD
    elif action == "terminate-hard" and (up or state in RETRIES):
        state, code = SHUTDOWN, TERMINATED_HARD
    elif action == "terminate-hard" and state == POWEROFF:
        state, code = EPILOG, TERMINATED
    else:
        return None
    return replace(guest, state=state).recorded(action=code, user=user)


def apply_migration(guest: Guest, host: int, name: str, live: bool, user: int, now: int) -> Guest | None:
    """Apply one.vm.migrate. Return None if the VM's state does not allow it, or if it would have to be saved."""
    if guest.state not in (POWEROFF, UNKNOWN) and not (live and guest.state == RUNNING):
        return None
    moved = guest.on(host, name, guest.history[-1].tm_mad, now)
    if guest.state == RUNNING:
        return replace(moved, state=MIGRATE).recorded(-2, action=LIVE_MIGRATED, user=user)
    moved = moved.recorded(-2, ended=now, run_ended=now).recorded(action=MIGRATED, user=user)
    if guest.state == POWEROFF:
        return replace(moved, state=PROLOG_MIGRATE_POWEROFF)
    return replace(moved, state=PROLOG_MIGRATE_UNKNOWN).recorded(-2, action=MIGRATED, user=user)


def succeeded(guest: Guest, now: int) -> Guest:
    """Return the VM after its driver action succeeded, or after one.vm.recover declared a success."""
    state = RETRIES.get(guest.state, guest.state)
    if state in (PROLOG, PROLOG_MIGRATE_UNKNOWN):
        return replace(guest, state=BOOT).recorded(run_began=now)
    if state in BOOTS:
        return replace(guest, state=RUNNING).recorded(action=NO_ACTION, user=NOBODY, ended=0, run_ended=0)
    if state == MIGRATE:
        return replace(guest, state=RUNNING).recorded(run_began=now).recorded(-2, ended=now, run_ended=now)
    if state in (SHUTDOWN_POWEROFF, PROLOG_MIGRATE_POWEROFF):
        return replace(guest, state=POWEROFF).recorded(run_ended=now)
    if state == SHUTDOWN:
        return replace(guest, state=EPILOG).recorded(run_ended=now)
    if state == EPILOG:
        return replace(guest, state=DONE).recorded(ended=now)
    return replace(guest, state=RUNNING)


def failed(guest: Guest, now: int) -> Guest:
    """Return the VM after its driver action failed."""
    if guest.state in BOOTS:
        return replace(guest, state=BOOTS[guest.state]).recorded(run_ended=now)
    if guest.state == MIGRATE:
        return replace(
            _open_record(guest.recorded(-2, ended=now, run_ended=now), guest.history[-2], now), state=RUNNING
        )
    if guest.state in (SHUTDOWN, SHUTDOWN_POWEROFF):
        return replace(guest, state=RUNNING).recorded(action=NO_ACTION, user=NOBODY)
    return replace(guest, state=EPILOG_FAILURE if guest.state == EPILOG else PROLOG_FAILURE)


def apply_probe(guest: Guest, host: int, domains: Sequence[str] | None, now: int, full: bool = False) -> Guest | None:
    """Apply the list of a host's domains, which is None if the host is lost. Return None if nothing changes.

    A `full` report also powers off a missing VM that has only just started.
    """
    if not guest.history or (last := guest.history[-1]).host != host:
        return None
    if domains is None:
        return replace(guest, state=UNKNOWN) if guest.state == RUNNING else None
    runs = guest.domain in domains
    if now - max(last.run_began, last.run_ended) < IGNORED_S and (runs or not full):
        return None
    if runs and guest.state == POWEROFF:
        return replace(_open_record(guest, last, now), state=RUNNING)
    if runs:
        return succeeded(guest, now) if guest.state in (UNKNOWN, BOOT_FAILURE, *BOOTS) else None
    if guest.state in (RUNNING, UNKNOWN):
        return replace(guest, state=POWEROFF).recorded(action=MONITORED, user=NOBODY, run_ended=now)
    return succeeded(guest, now) if guest.state == SHUTDOWN_POWEROFF else None
