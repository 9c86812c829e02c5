"""Test doubles of Sunstone, OneFlow and OneGate, which behave like recordings of the real services."""

from pathlib import Path

_packaged = Path(__file__).with_name("version")
VERSION = _packaged.read_text() if _packaged.exists() else "6.10.5"
