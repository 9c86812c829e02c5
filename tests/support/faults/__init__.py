"""Faults that scenarios inject into lab hosts, each with a check that it took effect and a way to undo it."""
