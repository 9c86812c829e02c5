# The lab's targets, included by the Makefile.
LAB_INVENTORY ?= inventories/lab
LAB = .venv/bin/python -m lab.hosts
LAB_NEEDS = lab/bootstrap && $(MAKE) run-tools

.PHONY: lab
lab: ## deploy the whole cloud on this computer and check its health
	@$(LAB_NEEDS)
	@.venv/bin/python -m lab.up --inventory $(LAB_INVENTORY)

.PHONY: lab-status
lab-status: run-tools ## show the status of the lab's hosts
	@$(LAB) status --inventory $(LAB_INVENTORY)

.PHONY: lab-shell
lab-shell: run-tools ## open a shell on a lab host: HOST=one1
	@$(LAB) shell $(or $(HOST),$(error HOST is required: make lab-shell HOST=one1)) --inventory $(LAB_INVENTORY)

.PHONY: lab-destroy
lab-destroy: run-tools ## remove the lab's hosts and all their resources from this computer
	@$(LAB) destroy --inventory $(LAB_INVENTORY)
