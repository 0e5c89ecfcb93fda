"""Has PyInstaller put licet-seat into the bundled package, where the library looks for it."""

from pathlib import Path

binaries: list[tuple[str, str]] = [
    (str(program), "licet") for program in Path(__file__).parent.parent.glob("licet-seat*")
]
