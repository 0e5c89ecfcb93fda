"""PyInstaller finds the hook in this directory through the wheel's entry point."""

import os


def hook_directories() -> list[str]:
    """Return where the hook is."""
    return [os.path.dirname(__file__)]
