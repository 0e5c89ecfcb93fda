"""Descriptors that the application may close behind our back, as servers do."""

from __future__ import annotations

import contextlib
import os
import select
import sys
import time

from ._background import current_gevent

if sys.platform == "win32":
    import msvcrt


class Descriptor:
    """A descriptor whose number is used only while it stands for the file that we opened."""

    def __init__(self, number: int) -> None:
        self._number = number
        self._identity = _identify(number)

    @property
    def ours(self) -> bool:
        """Whether it is still open, and not a file that the application has opened since."""
        return self._identity is not None and _identify(self._number) == self._identity

    def fileno(self) -> int:
        """Return the number, or -1, which every call refuses with OSError."""
        return self._number if self.ours else -1

    def read(self, pid: int) -> bytes:
        """Wait for some bytes. Return none at the end, if it isn't ours, or in another process."""
        # Looking does no harm to a file of the application, so we read only when a line has come.
        readable = False
        with contextlib.suppress(OSError):
            while self.ours and pid == os.getpid():
                if readable:
                    return os.read(self.fileno(), 65536)
                readable = _await_input(self._number)
        return b""

    def close(self) -> None:
        """Close it, unless the application has."""
        ours, self._identity = self.ours, None
        if ours:
            os.close(self._number)


def _await_input(number: int) -> bool:
    """Wait up to a second, and return whether to read."""
    if sys.platform == "win32":
        return True
    elif gevent := current_gevent():
        hub, read_event = gevent.get_hub(), 1
        with hub.loop.io(number, read_event, ref=False) as readable:
            with gevent.Timeout(1, False, ref=False):
                hub.wait(readable)
                return True
        return False
    elif hasattr(select, "poll"):
        looking = select.poll()
        looking.register(number, select.POLLIN)
        return bool(looking.poll(1000))
    else:
        # eventlet removes poll. Its select, unlike the system's, takes numbers of any size.
        try:
            return bool(select.select([number], [], [], 1)[0])
        except RuntimeError:
            # It allows one reader, and the greenlet from before a fork has yet to end its wait.
            time.sleep(0.05)
            return False


def _identify(number: int) -> object:
    try:
        if sys.platform == "win32":
            # A pipe has no inode there, and to ask about one may wait for its reader.
            return msvcrt.get_osfhandle(number)
        status = os.fstat(number)
        return status.st_dev, status.st_ino, status.st_mode
    except OSError:
        return None
