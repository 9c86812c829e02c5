SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
MAKEFLAGS += --no-print-directory

export PATH := $(CURDIR)/.venv/bin:$(PATH)
# An absolute path, because Ansible ignores a configuration file that it finds in a world-writable directory
export ANSIBLE_CONFIG := $(CURDIR)/ansible.cfg
# Ansible and the tests start Python thousands of times, and some environments disable its bytecode cache
unexport PYTHONDONTWRITEBYTECODE
# With this variable set, each module that Ansible runs locally is read byte by byte
unexport PYTHONUNBUFFERED

.PHONY: help
help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / {printf "  %-16s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

.PHONY: tools
tools: ## install the tools for playbooks and checks into .venv and .cache/collections
	@tools/bootstrap dev

.PHONY: run-tools
run-tools: ## install only the tools for playbooks
	@tools/bootstrap run

.PHONY: test-tools
test-tools:
	@tools/bootstrap test
	@lab/bootstrap

.PHONY: lock
lock: ## update the locked Python requirements
	@tools/lock

# The arguments of tools/test.py for STEP in the suite $(1): list, all, remaining, or the names of steps
select = $(or $(select_$(STEP):%=% $(1)),$(STEP))
select_list = --list
select_all = --resume
select_remaining = --remaining

.PHONY: test
test: test-tools ## run lint, unit tests, a hyperconverged 7.4 deployment on Debian 13, a leader failover and a VM failover
	@python tools/test.py test

.PHONY: lint
lint: tools ## check style, types, documentation and structure
	@python tools/test.py lint

.PHONY: unit
unit: test-tools ## run the unit tests, which need no lab hosts; TESTS=path selects a directory or file
	@$(if $(TESTS),python -m pytest -q --numprocesses=logical --maxprocesses=8 --dist=loadfile $(TESTS),python tools/test.py unit)

.PHONY: molecule
molecule: test-tools ## run the scenarios hyperconverged and own-kernel; SCENARIO=name selects any other
	@python tools/test.py $(or $(SCENARIO),molecule)

.PHONY: sanity
sanity: test-tools ## run ansible-test sanity on a copy of the collection
	@PYTHONPATH=. python tools/sanity.py

.PHONY: build
build: tools ## build the collection tarball, and check its installation from the tarball and from git
	@python tools/build.py

.PHONY: test-release
test-release: STEP ?= all
test-release: test-tools ## run what a release must pass, with ONE_SOURCE on one real cloud, resuming on the same files; STEP= as for test-all
	@python tools/test.py $(call select,test-release)

.PHONY: test-all
test-all: STEP ?= all
test-all: test-tools ## run every playbook and every kind of fault once, resuming on the same files; STEP=name, STEP=remaining or STEP=list
	@python tools/test.py $(call select,test-all)

.PHONY: soak
soak: STEP ?= list
soak: test-tools ## list the repetitions, variants and emulated clouds; STEP=name runs one, STEP=all resumes all, STEP=remaining runs those not passed
	@python tools/test.py $(call select,soak)

.PHONY: bench
bench: test-tools ## measure the figures in docs/figures.md; ROUNDS=3, ROUNDS=drill for the faults, ROUNDS=planned for planned restarts, ROUNDS=guests, ceph or hyperconverged for node failures, ROUNDS=backup or blocks for VM backups, ROUNDS=aged for a cloud after three years, ROUNDS=upgrade or debian for an upgrade of OpenNebula or Debian, ROUNDS=scale or failover for the HA manager's load or speed, ROUNDS=suite for make test, ROUNDS=site for site.yml, ROUNDS=idle for an idle cloud
	@python tools/bench.py $(ROUNDS)

.PHONY: docs
docs: tools ## regenerate role defaults and the generated parts of READMEs and docs/: variables, ports, codes, playbooks, diagrams
	@PYTHONPATH=. python tools/role_docs.py

.PHONY: docsite
docsite: tools ## lint the documentation of the plugins and roles, and build it as HTML in .cache/docsite
	@python -m tools.docsite

.PHONY: changelog
changelog: tools ## move the fragments into CHANGELOG.rst, as the release that galaxy.yml names
	@antsibull-changelog release

include $(wildcard lab/lab.mk tests/contract/contract.mk)
