"""A VM for tests: for every request it writes a numbered record to its disk, and returns that record."""
