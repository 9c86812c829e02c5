"""Random faults in the manner of Jepsen: a generator, a nemesis, a workload with a history, and checkers."""
