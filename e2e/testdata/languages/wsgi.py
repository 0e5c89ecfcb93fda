"""A web application for gunicorn. It says what its seat does, and responds with its state."""

import os
import subprocess
from collections.abc import Callable

import licet

seat = licet.seat("cad", on_lost=lambda e: os.write(1, f"lost {e.code}\n".encode()))


def application(_: object, start_response: Callable[..., object]) -> list[bytes]:
    subprocess.run(["true"], check=True)  # gevent forks for this
    start_response("200 OK", [])
    try:
        seat.check()
    except licet.Error as e:
        return [e.code.encode()]
    return [b"held"]
