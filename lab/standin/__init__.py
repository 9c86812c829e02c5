"""A test double of OpenNebula, for tests only."""
