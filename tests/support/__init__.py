"""Shared code of the tests and scenarios: clients, fault injection, simulators and test doubles."""
