"""What an application calls."""

from __future__ import annotations

import datetime
import inspect
import logging
import re
import threading
import time
from collections.abc import Callable
from typing import TYPE_CHECKING

from ._child import Child
from ._protocol import Error, Place, Request

if TYPE_CHECKING:
    from typing_extensions import Unpack

#: As the days of a borrow: as many as the pool and the contract allow.
LONGEST = 3650


class SeatBase:
    """What a seat does without waiting, with asyncio or without."""

    def __init__(self, child: Child) -> None:
        self._child = child

    def active(self) -> None:
        """Report that the user did something. It is cheap enough for every key press."""
        self._child.report_activity()

    @property
    def values(self) -> dict[str, str]:
        """The vendor's values from the contract."""
        return {name.removeprefix("value."): text
                for name, text in (self._child.grant or {}).items() if name.startswith("value.")}

    @property
    def pool(self) -> str:
        """The pool that the seat comes from."""
        return (self._child.grant or {}).get("pool", "")

    @property
    def borrowed_until(self) -> datetime.datetime | None:
        """When the borrow ends, or None if the seat is not borrowed."""
        expires = (self._child.grant or {}).get("expires")
        return _moment(expires) if expires else None

    @property
    def trial(self) -> bool:
        """Whether the seat is a trial's."""
        return "trial" in (self._child.grant or {})

    @property
    def contract_ends(self) -> datetime.datetime | None:
        """When the seat's contract or pool ends, or None if no end is known."""
        ends = (self._child.grant or {}).get("contract_ends")
        return _moment(ends) if ends else None

    @property
    def cut_until(self) -> datetime.datetime | None:
        """Until when the seat lasts while its site is cut off, or None if all is well."""
        until = (self._child.grant or {}).get("cut_until")
        return _moment(until) if until else None


class Seat(SeatBase):
    """A seat that renews itself until it is closed. Any thread may use it.

    After a fork, each process has a copy that stays true. The seat is returned when the process
    that took it closes it, or when all have ended. A process that closes all its descriptors has
    no seat any more.
    """

    @property
    def held(self) -> bool:
        """Whether the seat may be used now.

        It answers at once, except that it waits up to two seconds for a confirmation that is
        overdue, as after a sleep.
        """
        return self._child.verdict() is None

    def check(self) -> None:
        """Raise Error unless the seat is held."""
        loss = self._child.verdict()
        if loss:
            raise Error(*loss.args)

    def close(self) -> None:
        """Return the seat, within five seconds. Further calls do nothing."""
        self._child.close()

    def __enter__(self) -> Seat:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def seat(
    product: str,
    *,
    wait: bool = False,
    timeout: float | None = None,
    cancel: threading.Event | None = None,
    on_wait: Callable[[Place], object] | None = None,
    on_lost: Callable[[Error], object] | None = None,
    on_regained: Callable[[], object] | None = None,
    on_idle: Callable[[int], object] | None = None,
    on_notice: Callable[[str], object] | None = None,
    **request: Unpack[Request],
) -> Seat:
    """Take a seat, or use a borrowed one. Raise Error if there is none.

    With `wait`, join the queue if no seat is free; `on_wait` then gets each new place, on the
    caller's thread. The wait ends with the error "cancelled" after `timeout` seconds or when
    `cancel` is set, and also with any exception, such as KeyboardInterrupt.

    The other callbacks run on a thread of this package. `on_idle` gets the seconds after which
    the seat is taken back, unless `Seat.active` is called. `on_notice` gets a sentence for the
    user: the site is cut off, the seat will soon end, or all is well again. Without it, the
    logger "licet" gets a warning.
    """
    if any(map(inspect.iscoroutinefunction, (on_wait, on_lost, on_regained, on_idle, on_notice))):
        raise TypeError("licet.seat can't await a callback. Use licet.aio.seat.")
    child = Child("take", request, product=product, wait=1 if wait else None)
    _await_grant(child, timeout, cancel, on_wait)

    def start_watching() -> None:
        tell = on_notice or logging.getLogger("licet").warning
        threading.Thread(target=_watch, args=(child, on_lost, on_regained, on_idle, tell),
                         name="licet callbacks", daemon=True).start()

    child.on_inherit = start_watching
    start_watching()
    return Seat(child)


def borrow(product: str, days: int, **request: Unpack[Request]) -> datetime.datetime:
    """Borrow a seat, so that `seat` needs no network for so many days. Return the end."""
    child = Child("borrow", request, product=product, days=days)
    grant = _await_grant(child)
    child.close()
    return _moment(grant["expires"])


def return_borrow(product: str, **request: Unpack[Request]) -> None:
    """Give a borrowed seat back early."""
    child = Child("return", request, product=product)
    _await_grant(child)
    child.close()


def _moment(text: str) -> datetime.datetime:
    # Before Python 3.11, fromisoformat knows neither Z nor fractions of any length.
    return datetime.datetime.strptime(re.sub(r"\.\d+", "", text), "%Y-%m-%dT%H:%M:%S%z")


def _await_grant(
    child: Child,
    timeout: float | None = None,
    cancel: threading.Event | None = None,
    on_wait: Callable[[Place], object] | None = None,
) -> dict[str, str]:
    began, told = time.monotonic(), None
    try:
        while True:
            with child.changed:
                if child.grant is None and not child.loss:
                    child.changed.wait(0.1)
                if child.grant is not None:
                    return child.grant
                if child.loss:
                    raise Error(*child.loss.args)
                place = child.place
            if place and place != told and on_wait:
                on_wait(place)
            told = place
            late = timeout is not None and time.monotonic() - began >= timeout
            if late or cancel and cancel.is_set():
                raise Error("cancelled", "The wait for a seat was cancelled.", "Try again later.")
    except BaseException:
        child.close()
        raise


def _watch(
    child: Child,
    on_lost: Callable[[Error], object] | None,
    on_regained: Callable[[], object] | None,
    on_idle: Callable[[int], object] | None,
    on_notice: Callable[[str], object],
) -> None:
    # None while the seat is held, and otherwise whether its loss is temporary.
    told: bool | None = None
    ended = False
    while not ended:
        with child.changed:
            if not child.ended and not child.notice:
                child.changed.wait(1)
            ended, idle_in, child.idle_in = child.ended, child.idle_in, 0
            notice, child.notice = child.notice, ""
            loss = child.verdict()
            if child.closed:
                return
        before, told = told, loss.temporary if loss else None
        try:
            if told != before and loss and on_lost:
                on_lost(loss)
            if told != before and not loss and on_regained:
                on_regained()
            if idle_in and not loss and on_idle:
                on_idle(idle_in)
            if notice and not loss:
                on_notice(notice)
        except Exception:
            logging.getLogger("licet").exception("A callback failed.")
