"""Seats of a licet cluster for programs in Python.

    with licet.seat("cad", vendor_key=KEY) as seat:
        ...

For asyncio, import licet.aio.

The program licet-seat, which is part of this package, runs as a child process and does the talking.
"""

from ._protocol import Error, Place, Request
from ._seat import LONGEST, Seat, borrow, return_borrow, seat

__all__ = ["LONGEST", "Error", "Place", "Request", "Seat", "borrow", "return_borrow", "seat"]
