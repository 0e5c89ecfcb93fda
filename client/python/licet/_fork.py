"""Lets forked processes know what licet-seat said, though only one of them can read its pipe."""

from __future__ import annotations

import contextlib
import os
import struct
import sys
import tempfile
import zlib
from typing import IO

from ._descriptor import Descriptor

_HEADER = struct.Struct("II")


def _nameless_file() -> IO[bytes]:
    # Memory works even if all file systems are full or read-only, but not every Python offers it.
    if sys.platform == "linux":
        with contextlib.suppress(AttributeError, OSError):
            return open(os.memfd_create("licet"), "rb")
    return tempfile.TemporaryFile()


class Board(Descriptor):
    """A nameless file. The process that has its lock reads the pipe, and posts what it learns."""

    def __init__(self) -> None:
        with _nameless_file() as file:
            # The next new file may get the same inode, but hardly this mode.
            with contextlib.suppress(OSError):
                os.chmod(file.fileno(), 0)
            super().__init__(os.dup(file.fileno()))

    def take_turn(self) -> bool:
        """Return False while another process reads. A fork does not inherit the lock."""
        if sys.platform != "win32":
            try:
                os.lockf(self.fileno(), os.F_TLOCK, 0)
            except OSError as error:
                return not isinstance(error, (BlockingIOError, PermissionError))
        return True

    def post(self, news: bytes) -> None:
        """Replace what is posted."""
        if sys.platform != "win32" and self.ours:
            os.pwrite(self.fileno(), _HEADER.pack(len(news), zlib.crc32(news)) + news, 0)

    def news(self) -> bytes | None:
        """Return what is posted, or None if it is being written."""
        if sys.platform != "win32" and self.ours:
            size, checksum = _HEADER.unpack(os.pread(self.fileno(), _HEADER.size, 0))
            news = os.pread(self.fileno(), size, _HEADER.size)
            if zlib.crc32(news) == checksum:
                return news
        return None
