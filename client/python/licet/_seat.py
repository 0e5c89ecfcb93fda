"""The blocking API."""

from __future__ import annotations

import datetime
import inspect
import logging
import os
import re
import threading
import time
import warnings
import weakref
from collections.abc import Callable
from typing import TYPE_CHECKING

from . import _background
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
    _reject_coroutines("seat", on_wait, on_lost, on_regained, on_idle, on_notice)
    child = Child("take", request, product=product, wait=1 if wait else None)
    _await_grant(child, timeout, cancel, on_wait)
    return _watched(child, on_lost, on_regained, on_idle, on_notice)


def activate(
    product: str,
    *,
    timeout: float | None = None,
    cancel: threading.Event | None = None,
    on_lost: Callable[[Error], object] | None = None,
    on_regained: Callable[[], object] | None = None,
    on_idle: Callable[[int], object] | None = None,
    on_notice: Callable[[str], object] | None = None,
    **request: Unpack[Request],
) -> Seat:
    """Activate this machine, and hold its seat. Raise Error on failure.

    Only the first call needs the license server. Later ones return at once with the stored seat,
    which is then extended in the background. Closing the seat leaves the machine activated. The
    arguments are those of `seat`.
    """
    _reject_coroutines("activate", on_lost, on_regained, on_idle, on_notice)
    child = Child("activate", request, product=product)
    _await_grant(child, timeout, cancel)
    return _watched(child, on_lost, on_regained, on_idle, on_notice)


def borrow(product: str, days: int, **request: Unpack[Request]) -> datetime.datetime:
    """Borrow a seat for `days` days, during which `seat` works offline. Return the expiry time."""
    return _moment(_ask("borrow", request, product=product, days=days)["expires"])


def return_borrow(product: str, **request: Unpack[Request]) -> None:
    """Return a borrowed or activated seat before it expires."""
    _ask("return", request, product=product)


def move(product: str, move_from: str | None = None,
         **request: Unpack[Request]) -> datetime.datetime:
    """Move the user's activated seat to this machine. Return the expiry time.

    `move_from` is the host name of the machine that gives up its seat. You can omit it if the user
    has only one. Call `activate` afterwards.
    """
    return _moment(_ask("move", request, product=product, move_from=move_from)["expires"])


def write_request(product: str, file: str | os.PathLike[str], move_from: str | None = None,
                  **request: Unpack[Request]) -> None:
    """Write a request file, to activate a computer without a network or to extend its period.

    On a connected machine, `licet-seat borrow --for FILE --out RESPONSE` writes the response. With
    `move_from`, the user's seat moves here from the machine with that host name.
    """
    _ask("write_request", request, product=product, file=file, move_from=move_from)


def load_response(product: str, file: str | os.PathLike[str],
                  **request: Unpack[Request]) -> datetime.datetime:
    """Store the seat in a response file. Return the expiry time. Call `activate` afterwards."""
    return _moment(_ask("load_response", request, product=product, file=file)["expires"])


def write_return(product: str, file: str | os.PathLike[str], **request: Unpack[Request]) -> None:
    """Give up this machine's seat, and write the file for `licet-seat return --for FILE`."""
    _ask("write_return", request, product=product, file=file)


def _ask(verb: str, request: Request, **more: object) -> dict[str, str]:
    child = Child(verb, request, **more)
    grant = _await_grant(child)
    child.close()
    return grant


def _reject_coroutines(call: str, *callbacks: object) -> None:
    if any(map(inspect.iscoroutinefunction, callbacks)):
        raise TypeError(f"licet.{call} can't await a callback. Use licet.aio.{call}.")


def _watched(
    child: Child,
    on_lost: Callable[[Error], object] | None,
    on_regained: Callable[[], object] | None,
    on_idle: Callable[[int], object] | None,
    on_notice: Callable[[str], object] | None,
) -> Seat:
    def start_watching() -> None:
        tell = on_notice or logging.getLogger("licet").warning
        threading.Thread(target=_watch, args=(child, on_lost, on_regained, on_idle, tell),
                         name="licet callbacks", daemon=True).start()
        time.sleep(0)  # gevent must finish the start before the application forks

    child.on_inherit = start_watching
    start_watching()
    held = Seat(child)
    weakref.finalize(held, _warn_if_open, child, os.getpid()).atexit = False
    return held


def _warn_if_open(child: Child, pid: int) -> None:
    # The seat stays, because a program may check one out for its whole life and keep no reference.
    if not child.closed and pid == os.getpid():
        product = (child.grant or {}).get("product")
        warnings.warn(f"The seat of {product} was not closed, and stays checked out until the "
                      "program ends. Call close(), or use `with`.", ResourceWarning, stacklevel=3)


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
            if place and (place, place.message) != told and on_wait:
                on_wait(place)
                told = place, place.message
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
    ended, pid = False, os.getpid()
    while not ended:
        with child.changed:
            if not child.ended and not child.notice:
                _background.await_change(child.changed)
            ended, idle_in, child.idle_in = child.ended, child.idle_in, 0
            notice, child.notice = child.notice, ""
            loss = child.verdict()
        # A greenlet survives a fork, and the module threading would raise an error at its end.
        while pid != os.getpid():
            _background.pause(3600, time.sleep)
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
