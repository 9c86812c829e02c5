SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
MAKEFLAGS += --no-print-directory

export PATH := $(CURDIR)/.venv/bin:$(PATH)
# Absolute, because ansible ignores a configuration file found in a world-writable folder
export ANSIBLE_CONFIG := $(CURDIR)/ansible.cfg
# Ansible and the tests start Python thousands of times, and some machines would have it compile everything anew each time
unexport PYTHONDONTWRITEBYTECODE
# With it each module that Ansible runs here is read byte by byte
unexport PYTHONUNBUFFERED

.PHONY: help
help: ## this list
	@awk -F ':.*## ' '/^[a-z-]+:.*## / {printf "  %-16s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

.PHONY: tools
tools: ## what playbooks and checks need, into .venv and .cache/collections
	@tools/bootstrap dev

.PHONY: run-tools
run-tools: ## what playbooks need alone
	@tools/bootstrap run

.PHONY: test-tools
test-tools:
	@tools/bootstrap test
	@lab/bootstrap

.PHONY: lock
lock: ## renew the locked Python requirements
	@tools/lock

QUICK = images unit lint lab molecule

.PHONY: test
test: test-tools ## lint, unit tests, a hyperconverged 7.4 deployment, a lost leader, a VM failover, a host with its own kernel
	@python tools/test.py $(QUICK)

.PHONY: lint
lint: tools ## style, types, documentation and structure of everything
	@python tools/test.py lint

.PHONY: unit
unit: test-tools ## unit tests, without machines
	@python tools/test.py unit daemons standin

.PHONY: molecule
molecule: test-tools ## the molecule scenarios; SCENARIO=name for one
	@python tools/test.py $(if $(SCENARIO),molecule-$(SCENARIO),molecule)

.PHONY: sanity
sanity: tools ## ansible-test sanity on a copy of the collection
	@PYTHONPATH=. python tools/sanity.py

.PHONY: build
build: tools ## the collection as a tarball, installed and syntax-checked in a scratch folder
	@python tools/build.py

.PHONY: test-all
test-all: test-tools ## every test and scenario; skips steps that have passed on the same files
	@python tools/test.py --resume contract daemons standin $(QUICK) slow

.PHONY: bench
bench: test-tools ## the figures of docs/figures.md; ROUNDS=3, ROUNDS=drill for the faults, ROUNDS=planned for planned restarts, ROUNDS=guests, ceph or hyperconverged for nodes that die, ROUNDS=scale for the HA manager's load, ROUNDS=suite for make test, ROUNDS=site for site.yml
	@python tools/bench.py $(ROUNDS)

.PHONY: docs
docs: tools ## role defaults, and what READMEs and docs/ repeat of the code: variables, ports, codes, playbooks, pictures
	@PYTHONPATH=. python tools/role_docs.py

.PHONY: changelog
changelog: tools ## CHANGELOG.rst from the fragments, for a release
	@antsibull-changelog release

include $(wildcard lab/lab.mk tests/contract/contract.mk)
