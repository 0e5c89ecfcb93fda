"""The application of TestLanguages, which explains its commands."""

import datetime
import os
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import warnings

import licet

connections: list[socket.socket] = []


def say(line: str) -> None:
    os.write(1, f"{line}\n".encode())


def tell(word: str, e: licet.Error) -> None:
    say(f"{word} {e.code} {'temporary' if e.temporary else 'final'}|{e.message}|{e.advice}")


def take(request: licet.Request, command: str) -> licet.Seat:
    cancel = threading.Event()

    def waiting(place: licet.Place) -> None:
        position, _, _ = place
        say(f"waiting {place.message or position}")
        if command == "cancel":
            cancel.set()

    return licet.seat("cad", wait=command != "take", cancel=cancel, on_wait=waiting,
                      on_lost=lambda e: tell("lost", e), on_regained=lambda: say("regained"),
                      on_idle=lambda seconds: say("idle soon" if seconds > 0 else "idle never"),
                      on_notice=lambda message: say(f"notice {message}"), **request)


def reopen() -> None:
    """Close all descriptors, and open connections that get their numbers, each with a job."""
    os.closerange(3, 1024)
    connections.extend(end for _ in range(8) for end in socket.socketpair())
    for end in connections:
        end.send(b"job\n")


def inspect() -> None:
    intact = all(end.recv(99, socket.MSG_DONTWAIT) == b"job\n" for end in connections)
    say("intact" if intact else "error touched")


def use(seat: licet.Seat, command: str) -> None:
    if command == "check":
        seat.check()
        say("held borrowed" if seat.borrowed_until else "held")
    elif command == "cut":
        say(f"cut {seat.cut_until.isoformat() if seat.cut_until else 'none'}")
    elif command == "contract":
        ends = seat.contract_ends
        say(f"{'trial' if seat.trial else 'bought'} {ends.isoformat() if ends else 'none'}")
    elif command == "value":
        say(f"value {seat.values.get('edition')}")
    elif command == "resources":
        say("resources " + "".join(
            f"{x.number}/{x.name}/{x.values.get('address', '')};" for x in seat.resources))
    elif command == "active":
        seat.active()
    elif command == "close":
        seat.close()
        say("closed")
    elif command == "spawn":
        subprocess.Popen(["sleep", "600"], close_fds=False)
        say("spawned")
    elif command == "catch":
        signal.signal(signal.SIGINT, lambda *_: None)
        say("catching")
    elif command == "fork":
        pid = os.fork()
        if pid == 0:
            with seat:
                say("fork held" if seat.held else "fork lost")
            os._exit(0)
        os.waitpid(pid, 0)
    elif command == "worker" and os.fork() == 0:
        say("working")
        try:
            while True:
                seat.check()
                time.sleep(0.01)
        except licet.Error as e:
            tell("worker", e)
        os._exit(0)
    elif command == "reopen":
        reopen()
        say("reopened")
    elif command == "inspect":
        inspect()
    elif command == "server" and os.fork() == 0:
        reopen()
        try:
            with seat:
                seat.active()
                use(seat, "check")
        except licet.Error as e:
            tell("error", e)
        inspect()
        os._exit(0)
    elif command == "daemon" and os.fork() != 0:
        os._exit(0)


def spend(request: licet.Request) -> None:
    def times(count: int) -> licet.Request:
        counted = request.copy()
        counted["count"] = count
        return counted

    used = licet.use("export", **times(3))
    reserved = licet.reserve("export", **times(5))
    settled = licet.settle("export", reserved.reservation, **times(2))
    left = licet.balance("export", **request).left
    say(f"spent {used.left} {reserved.reserved} {settled.used} {left}")


def main() -> None:
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    pool, user, key, connection, program, sha256 = (input() or None for _ in range(6))
    request = licet.Request(pool=pool, user=user, vendor_key=key, connection=connection,
                            program=program, sha256=sha256)
    for command in map(str.strip, sys.stdin):
        try:
            if command in ("take", "wait", "cancel"):
                seat = take(request, command)
                say("held")
            elif command == "settings":
                # Any collection will do for the groups.
                groups = dict.fromkeys(["design", "lyon"]).keys()
                request.update({"vendor": "acme", "client": "ws-9", "project": "bridge",
                                "cost_centre": "4711", "released": datetime.date(2026, 9, 1),
                                "groups": groups, "count": 2, "ttl": 77})
            elif command == "drop":
                with warnings.catch_warnings(record=True) as caught:
                    warnings.simplefilter("always")
                    del seat
                say(f"dropped {[warning.category.__name__ for warning in caught]}")
            elif command == "spend":
                spend(request)
            elif command == "no-temp":
                tempfile.tempdir = os.devnull
            elif command == "typo":
                request["license_key"] = "ABC"
            elif command == "rig-b":
                request.update({"seat": "rig-b", "job": "nightly 7"})
            elif command == "where":
                request["where"] = {"bus": ["can", "wifi"]}
            elif command == "three":
                request.update({"seat": None, "count": 3})
            elif command == "borrow":
                say(f"borrowed {licet.borrow('cad', 2, **request).isoformat()}")
            elif command == "activate":
                say(f"borrowed {licet.borrow('cad', licet.LONGEST, **request).isoformat()}")
            elif command == "start":
                seat = licet.activate("cad", on_lost=lambda e: tell("lost", e), **request)
                say("held")
            elif command == "move":
                say(f"borrowed {licet.move('cad', input() or None, **request).isoformat()}")
            elif command == "write-request":
                licet.write_request("cad", input(), input() or None, **request)
                say("written")
            elif command == "load-response":
                say(f"borrowed {licet.load_response('cad', input(), **request).isoformat()}")
            elif command == "write-return":
                licet.write_return("cad", input(), **request)
                say("written")
            elif command == "return":
                licet.return_borrow("cad", **request)
                say("returned")
            else:
                use(seat, command)
        except licet.Error as e:
            tell("error", e)


main()
