"""What the tests and scenarios share: clients, fault injection, simulators and test doubles."""
