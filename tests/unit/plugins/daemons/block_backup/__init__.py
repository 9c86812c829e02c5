"""Tests of the backup of changed blocks."""
