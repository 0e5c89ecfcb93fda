"""One run of licet-seat, and what it has said so far."""

from __future__ import annotations

import _thread
import contextlib
import json
import os
import subprocess
import sys
import threading
import time
from collections.abc import Callable

from . import _background, _protocol
from ._descriptor import Descriptor
from ._fork import Board
from ._protocol import Error, Place, Request

# How long an overdue confirmation is waited for, and how long the child gets to return a seat.
_GRACE = 2.0
_CLOSE = 5.0

_open: set[Child] = set()


class Child:
    """A thread reads the child's lines. The condition `changed` guards the attributes.

    Under gevent and eventlet, a thread is a greenlet. It must never block in a system call, and it
    survives a fork, so it stops when it finds itself in another process.
    """

    def __init__(self, verb: str, request: Request, **more: object) -> None:
        line = _protocol.encode(verb, {**request, **more})
        self._verb = verb
        self.changed = threading.Condition()
        #: The fields of the last line that granted something.
        self.grant: dict[str, str] | None = None
        self.loss: Error | None = None
        self.place: Place | None = None
        self.idle_in = 0
        self.notice = ""
        self.ended = self.closed = False
        #: Starts the thread for callbacks in a forked process that outlives its parent.
        self.on_inherit: Callable[[], None] = lambda: None
        self._deadline = self._next_activity = 0.0
        self._grace: float | None = None
        self._board: Board | None = None
        self._reading = True
        self._parent = os.getpid()
        # We keep the child's end of its input open, so that writing never raises SIGPIPE.
        self._unread, self._input = map(Descriptor, os.pipe())
        self._output, theirs = map(Descriptor, os.pipe())
        try:
            self._process = _protocol.start(request, self._unread.fileno(), theirs.fileno())
        except BaseException:
            for descriptor in self._unread, self._input, self._output:
                descriptor.close()
            raise
        finally:
            theirs.close()
        _background.disregard_process(self._process.pid)
        _open.add(self)
        self._start_thread(self._run, line)

    @staticmethod
    def _start_thread(run: Callable[..., None], *args: object) -> None:
        """Call `run` with this process's id and `args`, on a daemon thread."""
        # threading.Thread would wait for the start. That lets the application's other greenlets
        # run, even in a process that subprocess has forked only to start a program.
        _thread.start_new_thread(run, (os.getpid(), *args))

    def verdict(self, patient: bool = True) -> Error | None:
        """Return why the seat can't be used now, or None if it can.

        If it is patient, it waits for a confirmation that is overdue.
        """
        changed = self.changed  # a fork replaces it
        with changed:
            while True:
                if self.closed:
                    return Error("closed", "The seat was released.", "Check out a new seat.")
                if not self._connected():
                    return Error(
                        "program_ended",
                        "The application has closed its pipe to licet-seat, its license helper.",
                        "Restart the application, and report this to its vendor.")
                if not self._reading:
                    self._read_board()
                if self.loss or self._confirmed():
                    return self.loss
                if self._grace is None:
                    self._grace = time.monotonic() + _GRACE
                if not patient or time.monotonic() >= self._grace:
                    return Error("unconfirmed", "The seat was not confirmed in time.",
                                 "Check your network, and that licet-seat is not suspended.", True)
                changed.wait(0.05)

    def report_activity(self) -> None:
        """Say once a second at most that the user is there, unless the child seems stopped."""
        with self.changed:
            listening = self.loss or not self._reading or self._confirmed()
            if listening and time.monotonic() >= self._next_activity:
                self._next_activity = time.monotonic() + 1
                self._send(b"active\n")

    def _send(self, line: bytes) -> None:
        """Write a short line. It is dropped if the pipe is full, as the child is stopped then."""
        with self.changed, contextlib.suppress(OSError):
            if not self.closed and not self.ended and self._connected():
                os.write(self._input.fileno(), line)

    def close(self) -> None:
        """End the child. A forked process only lets go of it."""
        ours = self._parent == os.getpid()
        with self.changed:
            if self.closed:
                return
            if ours:
                # Closing the pipe is not enough: a forked process may have it, too.
                self._send(b"close\n")
                if not self._connected() and sys.platform != "win32":
                    self._process.terminate()
            self.closed = True
            self.changed.notify_all()
            _open.discard(self)
            self._input.close()
            self._unread.close()
        if ours:
            try:
                self._process.wait(_CLOSE)
            except subprocess.TimeoutExpired:
                self._process.kill()
                # With a timeout, because gevent's loop doesn't count the child as a reason to run.
                with contextlib.suppress(subprocess.TimeoutExpired):
                    self._process.wait(_CLOSE)

    def _connected(self) -> bool:
        return self._unread.ours and self._input.ours and (self.ended or self._output.ours)

    def _confirmed(self) -> bool:
        until = int((self.grant or {}).get("until", 0))
        if time.time() * 1000 >= until or time.monotonic() >= self._deadline:
            return False
        self._grace = None
        return True

    def _run(self, pid: int, first: bytes) -> None:
        try:
            with self.changed, contextlib.suppress(OSError):
                if pid == os.getpid() and self._connected():
                    os.write(self._input.fileno(), first)
                    if sys.platform != "win32" or sys.version_info >= (3, 12):
                        os.set_blocking(self._input.fileno(), False)
            # Not through a buffered file, whose lock a forked process would find taken.
            rest = b""
            while len(rest) <= _protocol.LONGEST_LINE and (more := self._output.read(pid)):
                *lines, rest = (rest + more).split(b"\n")
                with self.changed:
                    for line in lines:
                        self._hear(*_protocol.decode(line))
                    self._tell()
        finally:
            if pid == os.getpid():
                self._end()

    def _end(self) -> None:
        with self.changed:
            self.ended = True
            if not self.loss or self.loss.temporary:
                self.loss = Error("program_ended",
                                  "The license helper licet-seat has exited.",
                                  "Restart the application.")
            self._tell()
            self._output.close()
            if self._board:
                self._board.close()
                self._board = None
        if self._parent == os.getpid():
            self._process.wait()

    def _hear(self, word: str, fields: dict[str, str]) -> None:
        if word in ("held", "borrowed", "returned", "written", "uses"):
            self.grant, self.loss = fields, None
            self._deadline = time.monotonic() + int(fields.get("for", 0)) / 1000
            self._confirmed()
        elif word in ("lost", "error"):
            self.loss = _protocol.error_in(fields, self._verb)
        elif word == "waiting":
            estimate = int(fields["estimate"]) if "estimate" in fields else None
            self.place = Place(int(fields["position"]), int(fields["ahead"]), estimate)
            self.place.message = fields.get("message", "")
        elif word == "idle":
            self.idle_in = int(fields["in"])
        elif word == "notice":
            self.notice = fields.get("message", "")
        elif word == "closed":
            self.loss = Error("closed", "The seat was released.", "Check out a new seat.")

    def _tell(self) -> None:
        self.changed.notify_all()
        # Without its pipe, this process knows nothing that concerns the others.
        if self._board and self._output.ours:
            loss = self.loss.args if self.loss else None
            self._board.post(json.dumps([self.grant, self._deadline, loss]).encode())

    def _read_board(self) -> None:
        news = self._board.news() if self._board else None
        if news:
            self.grant, self._deadline, loss = json.loads(news)
            self.loss = Error(*loss) if loss else None

    def before_fork(self) -> None:
        """Begin to post for the new process. Without a board, its seat ends at the deadline."""
        with self.changed:
            if self._reading and not self._board and not self.ended:
                board = Board()
                board.take_turn()
                self._board = board
                self._tell()

    def after_fork(self) -> None:
        """Follow the board, and take over when the process that reads has ended."""
        self.changed = threading.Condition()
        self._reading = False
        if self._board and not self.ended:
            # A worker may patch time.sleep next, but its thread stays of the kind that it is now.
            self._start_thread(self._inherit, self._board, time.sleep)

    def _inherit(self, pid: int, board: Board, sleep: Callable[[float], None]) -> None:
        while True:
            # A daemon closes its descriptors right after the fork, which must not come between our
            # look at the board's number and its use.
            _background.pause(0.5, sleep)
            if pid != os.getpid():
                return
            if not (board.ours and self._connected()) or board.take_turn():
                break
        with self.changed:
            if not (board.ours and self._connected()):
                board.close()
                self._output.close()
                return
            self._read_board()
            self._reading = True
            over = self.loss and not self.loss.temporary
        # The other process has dealt with the end of the seat, and callbacks tell of it once.
        if not over:
            self.on_inherit()
        # The other process may have ended with a line that it had read, but not posted.
        self._run(pid, b"status\n")


def _before_fork() -> None:
    for child in list(_open):
        child.before_fork()


def _after_fork() -> None:
    for child in list(_open):
        child.after_fork()


if sys.platform != "win32":
    os.register_at_fork(before=_before_fork, after_in_child=_after_fork)
