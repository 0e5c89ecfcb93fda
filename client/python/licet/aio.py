"""The asyncio API. Nothing in this module blocks the event loop.

    async with licet.aio.seat("cad", vendor_key=KEY) as seat:
        await seat.check()
"""

from __future__ import annotations

import asyncio
import contextlib
import datetime
import functools
import inspect
import logging
import os
import threading
from collections.abc import AsyncIterator, Callable
from concurrent.futures import Future
from typing import TYPE_CHECKING

from . import _seat, _uses
from ._protocol import Error, Place, Request

if TYPE_CHECKING:
    from typing_extensions import Unpack

__all__ = [
    "Seat", "activate", "borrow", "load_response", "move", "return_borrow", "seat",
    "write_request", "write_return",
]


class Seat(_seat.SeatBase):
    """A seat that renews itself until its `async with` block exits."""

    @property
    def held(self) -> bool:
        """Whether the seat may be used now. False while a confirmation is overdue."""
        return self._child.verdict(patient=False) is None

    async def check(self) -> None:
        """Raise Error unless the seat is held.

        If a confirmation from licet-seat is overdue, wait up to two seconds for it.
        """
        if not self.held:
            await asyncio.to_thread(_seat.Seat(self._child).check)


@contextlib.asynccontextmanager
async def seat(
    product: str,
    *,
    wait: bool = False,
    timeout: float | None = None,
    on_wait: Callable[[Place], object] | None = None,
    on_lost: Callable[[Error], object] | None = None,
    on_regained: Callable[[], object] | None = None,
    on_idle: Callable[[int], object] | None = None,
    on_notice: Callable[[str], object] | None = None,
    **request: Unpack[Request],
) -> AsyncIterator[Seat]:
    """Check out and hold a seat, like `licet.seat`. To leave the queue, cancel the task.

    The callbacks run on the event loop, and may be coroutine functions. Their exceptions are logged
    to the logger "licet".
    """
    start = functools.partial(_seat.seat, product, wait=wait, timeout=timeout, **request)
    async with _hold(start, on_wait=on_wait, on_lost=on_lost, on_regained=on_regained,
                     on_idle=on_idle, on_notice=on_notice) as held:
        yield held


@contextlib.asynccontextmanager
async def activate(
    product: str,
    *,
    timeout: float | None = None,
    on_lost: Callable[[Error], object] | None = None,
    on_regained: Callable[[], object] | None = None,
    on_idle: Callable[[int], object] | None = None,
    on_notice: Callable[[str], object] | None = None,
    **request: Unpack[Request],
) -> AsyncIterator[Seat]:
    """Activate this machine and hold its seat, like `licet.activate`. See `seat` for callbacks."""
    start = functools.partial(_seat.activate, product, timeout=timeout, **request)
    async with _hold(start, on_lost=on_lost, on_regained=on_regained, on_idle=on_idle,
                     on_notice=on_notice) as held:
        yield held


@contextlib.asynccontextmanager
async def _hold(start: Callable[..., _seat.Seat],
                **callbacks: Callable[..., object] | None) -> AsyncIterator[Seat]:
    loop, cancel = asyncio.get_running_loop(), threading.Event()
    on_loop = {name: functools.partial(_post, loop, callback)
               for name, callback in callbacks.items() if callback is not None}

    def take() -> None:
        try:
            taking.set_result(start(cancel=cancel, **on_loop))
        except Exception as error:
            taking.set_exception(error)

    def close() -> None:
        # It waits for `take`, so a seat that comes just as the task is cancelled is returned, too.
        if not taking.exception():
            taking.result().close()

    # A wait of hours must neither take up a thread of the loop, nor keep the program from ending.
    taking: Future[_seat.Seat] = Future()
    taking.set_running_or_notify_cancel()
    threading.Thread(target=take, name="licet", daemon=True).start()
    try:
        yield Seat((await asyncio.wrap_future(taking))._child)
    finally:
        cancel.set()
        await asyncio.shield(loop.run_in_executor(None, close))


async def borrow(product: str, days: int, **request: Unpack[Request]) -> datetime.datetime:
    """Borrow a seat, like `licet.borrow`. Cancelling the task does not cancel the request."""
    return await asyncio.to_thread(lambda: _seat.borrow(product, days, **request))


async def return_borrow(product: str, **request: Unpack[Request]) -> None:
    """Return a borrowed seat before it expires."""
    await asyncio.to_thread(lambda: _seat.return_borrow(product, **request))


async def move(product: str, move_from: str | None = None,
               **request: Unpack[Request]) -> datetime.datetime:
    """Move a seat here, like `licet.move`. Cancelling the task does not cancel the request."""
    return await asyncio.to_thread(lambda: _seat.move(product, move_from, **request))


async def write_request(product: str, file: str | os.PathLike[str], move_from: str | None = None,
                        **request: Unpack[Request]) -> None:
    """Write a request file, like `licet.write_request`."""
    await asyncio.to_thread(lambda: _seat.write_request(product, file, move_from, **request))


async def load_response(product: str, file: str | os.PathLike[str],
                        **request: Unpack[Request]) -> datetime.datetime:
    """Store the seat in a response file, like `licet.load_response`."""
    return await asyncio.to_thread(lambda: _seat.load_response(product, file, **request))


async def write_return(product: str, file: str | os.PathLike[str],
                       **request: Unpack[Request]) -> None:
    """Give up this machine's seat and write a return file, like `licet.write_return`."""
    await asyncio.to_thread(lambda: _seat.write_return(product, file, **request))


async def use(product: str, *, request_id: str | None = None,
              **request: Unpack[Request]) -> _uses.Uses:
    """Spend uses, like `licet.use`. Cancelling the task doesn't stop them from being counted."""
    return await asyncio.to_thread(lambda: _uses.use(product, request_id=request_id, **request))


async def reserve(product: str, *, request_id: str | None = None,
                  **request: Unpack[Request]) -> _uses.Uses:
    """Set uses aside, like `licet.reserve`."""
    return await asyncio.to_thread(lambda: _uses.reserve(product, request_id=request_id, **request))


async def settle(product: str, reservation: str, *, request_id: str | None = None,
                 **request: Unpack[Request]) -> _uses.Uses:
    """Spend some of the reserved uses, like `licet.settle`."""
    return await asyncio.to_thread(
        lambda: _uses.settle(product, reservation, request_id=request_id, **request))


async def balance(product: str, **request: Unpack[Request]) -> _uses.Uses:
    """Read the balance, like `licet.balance`."""
    return await asyncio.to_thread(lambda: _uses.balance(product, **request))


def _post(loop: asyncio.AbstractEventLoop, callback: Callable[..., object], *args: object) -> None:
    asyncio.run_coroutine_threadsafe(_call(callback, args), loop)


async def _call(callback: Callable[..., object], args: tuple[object, ...]) -> None:
    try:
        result = callback(*args)
        if inspect.isawaitable(result):
            await result
    except Exception:
        logging.getLogger("licet").exception("A callback failed.")
