"""Backups, restores and the drill, with the real restic and MariaDB."""
