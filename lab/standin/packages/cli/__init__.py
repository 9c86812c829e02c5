"""The test double's CLI: the parts of onezone and oneuser that an operator needs to inspect the zone."""
