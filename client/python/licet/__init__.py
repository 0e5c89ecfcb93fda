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

__all__ = [
    "LONGEST", "Error", "Place", "Request", "Resource", "Seat", "activate", "borrow",
    "load_response", "move", "return_borrow", "seat", "write_request", "write_return",
]
