"""An example editor that waits for a seat, and echoes your input while it holds the seat.

The argument is the vendor's public key. A real program would have the key built in.
"""

import sys

import licet


def waiting(place: licet.Place) -> None:
    print(place.message or f"You are number {place.position}.")


def main() -> None:
    key = sys.argv[1] if len(sys.argv) > 1 else None
    with licet.seat("editor", vendor_key=key, wait=True, on_wait=waiting, on_lost=print) as seat:
        for line in sys.stdin:
            seat.active()
            print(line.rstrip("\n") if seat.held else "Paused: there is no seat.")


if __name__ == "__main__":
    try:
        main()
    except licet.Error as error:
        sys.exit(str(error))
