"""The blocking API."""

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
from ._protocol import Error, Place, Request, Resource

if TYPE_CHECKING:
    from typing_extensions import Unpack

#: Pass this as `days` to borrow a seat for as long as the pool and the contract allow.
LONGEST = 3650


class SeatBase:
    """The non-blocking members that licet.Seat and licet.aio.Seat share."""

    def __init__(self, child: Child) -> None:
        self._child = child

    def active(self) -> None:
        """Report user activity, so that the seat is not released as idle.

        This is cheap enough to call on every key press.
        """
        self._child.report_activity()

    @property
    def values(self) -> dict[str, str]:
        """The contract's custom values, such as the product's edition."""
        return _under("value.", self._child.grant or {})

    @property
    def resources(self) -> list[Resource]:
        """The seat's shared resources, such as test rigs. Empty for a vendor's seat.

        They never change. If the seat is lost, close it once you have stopped using them.
        """
        grant = self._child.grant or {}
        found: list[Resource] = []
        while fields := _under(f"resource.{len(found)}.", grant):
            found.append(Resource(int(fields["number"]), fields["name"], _under("value.", fields)))
        return found

    @property
    def pool(self) -> str:
        """The pool that the seat comes from."""
        return (self._child.grant or {}).get("pool", "")

    @property
    def borrowed_until(self) -> datetime.datetime | None:
        """When the borrowed seat expires, or None if the seat is not borrowed."""
        expires = (self._child.grant or {}).get("expires")
        return _moment(expires) if expires else None

    @property
    def trial(self) -> bool:
        """Whether the seat belongs to a trial."""
        return "trial" in (self._child.grant or {})

    @property
    def contract_ends(self) -> datetime.datetime | None:
        """When the seat's contract or pool expires, or None if no expiry is known."""
        ends = (self._child.grant or {}).get("contract_ends")
        return _moment(ends) if ends else None

    @property
    def cut_until(self) -> datetime.datetime | None:
        """During a network outage, the time until which the seat stays valid. Otherwise None."""
        until = (self._child.grant or {}).get("cut_until")
        return _moment(until) if until else None


class Seat(SeatBase):
    """A seat that renews itself until it is closed. It is thread-safe.

    After a fork, each process has a copy of the seat that stays up to date. The seat is released
    when the process that checked it out closes it, or when all of the processes have exited. A
    process that closes all its file descriptors loses its seat.
    """

    @property
    def held(self) -> bool:
        """Whether the seat may be used now.

        This normally returns immediately, but waits up to two seconds if a confirmation from
        licet-seat is overdue, for example after the computer has slept.
        """
        return self._child.verdict() is None

    def check(self) -> None:
        """Raise Error unless the seat is held."""
        loss = self._child.verdict()
        if loss:
            raise Error(*loss.args)

    def close(self) -> None:
        """Release the seat, which takes at most five seconds. Further calls do nothing."""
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
    """Check out a seat, or use a borrowed one. Raise Error on failure.

    With `wait`, join the queue if no seat is free. `on_wait` then receives each new position, on
    the caller's thread. The wait fails with the code "cancelled" after `timeout` seconds or when
    `cancel` is set. Any exception, such as KeyboardInterrupt, also ends the wait.

    The other callbacks run on a background thread. `on_lost` is called when the seat is lost, and
    `on_regained` when it is held again. `on_idle` receives the number of seconds after which an
    idle seat will be released, unless you call `Seat.active`. `on_notice` receives a message to
    show to the user: a network outage has begun or is over, or the seat or its license is about to
    expire. Without `on_notice`, the message is logged as a warning to the logger "licet".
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
    """Borrow a seat for `days` days, during which `seat` works offline. Return the expiry time."""
    child = Child("borrow", request, product=product, days=days)
    grant = _await_grant(child)
    child.close()
    return _moment(grant["expires"])


def return_borrow(product: str, **request: Unpack[Request]) -> None:
    """Return a borrowed seat before it expires."""
    child = Child("return", request, product=product)
    _await_grant(child)
    child.close()


def _under(prefix: str, fields: dict[str, str]) -> dict[str, str]:
    return {name.removeprefix(prefix): text
            for name, text in fields.items() if name.startswith(prefix)}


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
