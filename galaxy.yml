---
namespace: nebula
name: ha
version: 0.10.0
readme: README.md
authors:
  - Nebula HA contributors
description: Install and run a highly available OpenNebula zone
license:
  - Apache-2.0
  - GPL-3.0-or-later
tags:
  - opennebula
  - cloud
  - ha
  - raft
  - infrastructure
dependencies:
  ansible.mariadb: ">=6.0.2,<7.0.0"
  ansible.posix: ">=2.1.0,<3.0.0"
  community.crypto: ">=3.0.5,<4.0.0"
  community.general: ">=11.4.2,<15.0.0"
# Set this before publishing to Galaxy.
repository: ""
# Development files that the built collection leaves out.
build_ignore:
  - .ansible
  - .ansible-lint
  - .cache
  - .ci
  - .config
  - .github
  - .gitignore
  - .hypothesis
  - .lab
  - .molecule
  - .mypy_cache
  - .pre-commit-config.yaml
  - .pytest_cache
  - .python-version
  - .ruff_cache
  - .venv
  - .yamllint
  - "*.pyc"
  - "*.tar.gz"
  - __pycache__
  - Makefile
  - ansible.cfg
  - changelogs/.plugin-cache.yaml
  - inventories/lab
  - inventories/*/group_vars/all/vault.yml
  - inventories/*/.vault-password
  - lab
  - molecule
  - pyproject.toml
  - requirements.in
  - requirements.txt
  - requirements-dev.in
  - requirements-dev.txt
  - tests
  - tools
  - versions.yml
