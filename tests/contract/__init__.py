"""Contract tests: drive a zone into the recorded situations, and compare its responses with the recordings."""
