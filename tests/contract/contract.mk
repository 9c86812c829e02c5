.PHONY: contract
contract: tools ## compare the test double with every recording of a real zone; ONE_SOURCE=FOLDER tests a real zone instead
	@lab/bootstrap
	@python -m pytest -q tests/contract
	@python -m tests.contract
