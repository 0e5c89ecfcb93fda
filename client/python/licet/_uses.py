"""The uses of a counted product."""

from __future__ import annotations

import datetime
from typing import TYPE_CHECKING, NamedTuple

from ._protocol import Error, Request
from ._seat import _ask, _moment

if TYPE_CHECKING:
    from typing_extensions import Unpack


class Uses(NamedTuple):
    """The balance of a counted product after a call."""

    #: The uses that are left, and the further ones that the overdraft allows.
    left: int
    overdraft_left: int
    #: The uses that were spent, and those of them that came from the overdraft.
    used: int
    overage: int
    #: The uses that wait to be settled.
    reserved: int
    #: When further uses arrive, if any will.
    returns: datetime.datetime | None
    #: Only from `reserve`: the secret to pass to `settle`.
    reservation: str


def use(product: str, *, request_id: str | None = None, **request: Unpack[Request]) -> Uses:
    """Spend `count` uses, all or none. The default is 1.

    After the error `outcome_unknown`, they may have been counted. Repeat the call with the
    error's `request_id`, which never counts twice.
    """
    return _count("use", request, product=product, request_id=request_id,
                  count=request.get("count", 1))


def reserve(product: str, *, request_id: str | None = None, **request: Unpack[Request]) -> Uses:
    """Set `count` uses aside for `ttl` seconds, by default an hour. Call `settle` afterwards."""
    return _count("reserve", request, product=product, request_id=request_id,
                  count=request.get("count", 1))


def settle(product: str, reservation: str, *, request_id: str | None = None,
           **request: Unpack[Request]) -> Uses:
    """Spend `count` of the reserved uses, and release the others. Failed work settles 0."""
    return _count("settle", request, product=product, reservation=reservation,
                  request_id=request_id)


def balance(product: str, **request: Unpack[Request]) -> Uses:
    """Read the balance, to show it to the user. It is not verified, so decide nothing by it."""
    return _count("balance", request, product=product)


def _count(verb: str, request: Request, **more: object) -> Uses:
    try:
        fields = _ask(verb, request, **more)
    except Error as error:
        if error.code != "program_ended" or verb == "balance":
            raise
        raise Error("outcome_unknown", "licet-seat has exited, so the uses may have been counted.",
                    "Check the balance before you ask again.") from error
    return Uses(
        left=int(fields["left"]), overdraft_left=int(fields["overdraft_left"]),
        used=int(fields["used"]), overage=int(fields["overage"]), reserved=int(fields["reserved"]),
        returns=_moment(fields["returns"]) if "returns" in fields else None,
        reservation=fields.get("reservation", ""),
    )
