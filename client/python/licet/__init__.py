"""The Python client library for licet, a floating-license server.

    with licet.seat("cad", vendor_key=KEY) as seat:
        ...

For asyncio, import licet.aio.

The package includes the helper program licet-seat. It runs as a child process, talks to the
license server and renews the seat.
"""

from ._protocol import Error, Place, Request, Resource
from ._seat import (
    LONGEST, Seat, activate, borrow, load_response, move, return_borrow, seat, write_request,
    write_return,
)
from ._uses import Uses, balance, reserve, settle, use

__all__ = [
    "LONGEST", "Error", "Place", "Request", "Resource", "Seat", "Uses", "activate", "balance",
    "borrow", "load_response", "move", "reserve", "return_borrow", "seat", "settle", "use",
    "write_request", "write_return",
]
