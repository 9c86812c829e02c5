"""Test doubles for oned, MariaDB and a mail server."""
