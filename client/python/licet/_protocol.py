"""The lines that licet-seat reads and writes, and how it is started."""

from __future__ import annotations

import datetime
import hashlib
import os
import re
import subprocess
import sys
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple, TypedDict
from urllib.parse import unquote

LONGEST_LINE = 65536


class Error(Exception):
    """Describes why a call failed or a seat was lost.

    Use `code` in your program's logic, and show `message` and `advice` to the user.
    """

    def __init__(self, code: str, message: str, advice: str, temporary: bool = False,
                 request_id: str | None = None) -> None:
        super().__init__(code, message, advice, temporary, *filter(None, [request_id]))
        #: After `outcome_unknown`, the id with which you can repeat a call about uses, or None.
        self.request_id = request_id
        self.code = code
        self.message = message
        self.advice = advice
        #: True if the loss is temporary, and licet keeps trying to get the seat back.
        self.temporary = temporary

    def __str__(self) -> str:
        return f"{self.message} {self.advice}"


class _Position(NamedTuple):
    position: int
    ahead: int
    estimate: int | None


class Place(_Position):
    """A position in the queue.

    `position` starts at 1, and `ahead` is the number of requests ahead of this one. `estimate` is
    the estimated wait in seconds, or None if it is unknown. `message` is empty, unless an outage
    delays the request. Show it instead of the position, which is not known then.
    """

    # Not an item of the tuple, which applications may unpack into three names.
    message = ""


class Resource(NamedTuple):
    """A shared resource, such as a test rig.

    `number` is its number in its pool. `name` is its name, or its number if it has none. `values`
    are what the operator has attached to it, such as its address.
    """

    number: int
    name: str
    values: dict[str, str]


class Request(TypedDict, total=False):
    """The keyword arguments that describe a request for a seat. All are optional."""

    #: Your public key as a vendor, either as PEM or as just its base64 line. With it, only seats
    #: from contracts that you signed are accepted. Without it, any license server is trusted.
    vendor_key: str | Sequence[str] | None
    #: Your vendor name. If a connection file NAME.licet exists, it is used instead of
    #: default.licet.
    vendor: str | None
    #: The path of a connection file, or a connection string that the user has pasted. By
    #: default, the standard locations are searched.
    connection: str | os.PathLike[str] | None
    #: The license key that the buyer has typed. It replaces the connection's token.
    license_key: str | None
    #: The path of licet-seat. By default, it is found in this package or next to the application.
    program: str | os.PathLike[str] | None
    #: The expected SHA-256 digest of licet-seat, in hex. Separate several digests with spaces.
    sha256: str | None
    #: The pool. By default, the license server chooses one.
    pool: str | None
    #: The name or number of one particular shared resource. By default, any free one is used.
    seat: str | int | None
    #: The values that the shared resources must have, such as {"bus": ["can", "wifi"]}.
    where: Mapping[str, str | Iterable[str]] | None
    #: A label for the job that appears in lists, such as the URL of its CI page.
    job: str | None
    #: The user. The default is the login name.
    user: str | None
    #: The host. The default is this computer's host name.
    client: str | None
    #: The project to connect to.
    project: str | None
    #: The cost centre to charge.
    cost_centre: str | None
    #: The user's groups.
    groups: Iterable[str] | None
    #: The release date of your program, which the contract's update period must cover.
    released: datetime.date | str | None
    #: The number of seats or uses. The default is 1.
    count: int | None
    #: The lease time in seconds. The default is the pool's.
    ttl: int | None


def _listed(given: object) -> list[object]:
    if isinstance(given, Iterable) and not isinstance(given, (str, bytes, os.PathLike)):
        return list(given)
    return [given]


def encode(verb: str, fields: Mapping[str, object]) -> bytes:
    """Write a request."""
    parts = [verb]
    for name, given in fields.items():
        if given is None or name in ("program", "sha256"):
            continue
        values = _listed(given)
        if name == "where" and isinstance(given, Mapping):
            values = [f"{key}={','.join(map(str, _listed(() if items is None else items)))}"
                      for key, items in given.items()]
        if name == "vendor_key" and not values:
            # licet-seat refuses it, whereas an empty list would switch the proof off.
            values = [""]
        for value in values:
            if isinstance(value, datetime.datetime):
                value = value.astimezone().isoformat()
            text = os.fsdecode(value) if isinstance(value, (bytes, os.PathLike)) else str(value)
            text = re.sub(r"[%\x00-\x1f]", lambda match: f"%{ord(match[0]):02X}", text)
            parts.append(f"{'group' if name == 'groups' else name}={text}")
    line = "\t".join(parts).encode("utf-8", "surrogateescape") + b"\n"
    if len(line) > LONGEST_LINE:
        raise Error("bad_request", "The request is longer than 65,536 bytes.",
                    "Correct the request; nothing was sent.")
    return line


def decode(line: bytes) -> tuple[str, dict[str, str]]:
    """Read a line's word and fields."""
    word, *fields = line.decode("utf-8", "replace").split("\t")
    pairs = (field.partition("=") for field in fields)
    return word, {unquote(name): unquote(value) for name, _, value in pairs}


def error_in(fields: Mapping[str, str], verb: str) -> Error:
    """Read the error in a line. `verb` is the word of the request."""
    message = fields.get("message", "")
    # This is how every release rejects a word that it doesn't know.
    if f': "{verb}" is n' in message:
        return Error("unsupported", "The license helper licet-seat is too old for this call.",
                     "Install the licet-seat that came with the application.")
    return Error(fields.get("code", ""), message, fields.get("advice", ""),
                 fields.get("retry") == "1", fields.get("request_id"))


def _find(name: str) -> Path:
    """Look beside this package and the host program, and in each macOS bundle around them."""
    for file in filter(None, (__file__, sys.executable)):
        beside, *above = Path(os.path.abspath(file)).parents
        for directory in beside, *(parent for parent in above if parent.name == "Contents"):
            for place in "", "Helpers", "MacOS", "Resources":
                if os.path.exists(directory / place / name):
                    return directory / place / name
    return Path(__file__).with_name(name)


def start(request: Request, stdin: int, stdout: int) -> subprocess.Popen[bytes]:
    """Start licet-seat, if it is the expected one."""
    name, flags = "licet-seat", 0
    if sys.platform == "win32":
        name, flags = "licet-seat.exe", subprocess.CREATE_NO_WINDOW
    path = os.path.abspath(request.get("program") or _find(name))
    advice = "Reinstall the application, or contact its vendor."
    digests = request.get("sha256")
    try:
        if digests is not None:
            with open(path, "rb") as file:
                digest = hashlib.sha256(file.read()).hexdigest()
            if digest not in digests.lower():
                message = f"{path} can't be used: it is not the file that the vendor shipped."
                raise Error("wrong_program", message, advice)
        return subprocess.Popen([path, "keep", "1"], stdin=stdin, stdout=stdout,
                                stderr=subprocess.DEVNULL, creationflags=flags)
    except OSError as error:
        raise Error("no_program", f"{path} can't be used: {error.strerror}.", advice) from error
