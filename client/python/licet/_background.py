"""Waits that don't keep gevent's loop running, as a daemon thread doesn't keep a program running.

gevent has no daemon greenlets: gevent.wait() returns once no watcher with `ref` is left.
"""

from __future__ import annotations

import sys
import threading
from collections.abc import Callable
from typing import Any


def current_gevent() -> Any:
    """Return the module gevent if the caller is one of its greenlets, and otherwise None."""
    gevent = sys.modules.get("gevent")
    # Another thread may be in the middle of importing it.
    if gevent and hasattr(gevent, "Greenlet") and hasattr(gevent, "getcurrent"):
        return gevent if isinstance(gevent.getcurrent(), gevent.Greenlet) else None
    return None


def pause(seconds: float, sleep: Callable[[float], None]) -> None:
    """Sleep. Outside gevent, use `sleep` for it."""
    if gevent := current_gevent():
        gevent.sleep(seconds, ref=False)
    else:
        sleep(seconds)


def await_change(changed: threading.Condition) -> None:
    """Wait up to a second for a condition whose lock the caller has."""
    def wake() -> None:
        with changed:
            changed.notify_all()

    if gevent := current_gevent():
        # A gevent.Timeout could interrupt the wait while it takes the lock back.
        with gevent.get_hub().loop.timer(1, ref=False) as timer:
            timer.start(gevent.spawn, wake)
            changed.wait()
    else:
        changed.wait(1)


def disregard_process(pid: int) -> None:
    """Keep gevent's loop from waiting for a child process. Its Popen has no option for that."""
    watcher = getattr(sys.modules.get("gevent.os"), "_watched_children", {}).get(pid)
    if watcher is not None and hasattr(watcher, "ref"):
        watcher.ref = False
