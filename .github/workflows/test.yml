---
name: Lint and unit tests

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    name: ansible-core ${{ matrix.ansible_core }}
    runs-on: ubuntu-latest
    # The tests need root on Debian 12. --init reaps the daemons that they start, and
    # --privileged lets them create network namespaces, mounts and nftables rules.
    container:
      image: python:${{ matrix.python }}-bookworm
      options: --init --privileged
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - {ansible_core: "2.19.0", python: "3.11"}
          - {ansible_core: "2.22.*", python: "3.13"}
    env:
      ANSIBLE_CORE: ${{ matrix.ansible_core }}
      PYTHON: /usr/local/bin/python3
    steps:
      - name: Check out the repository with the history that tests read
        uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - name: Let root use the runner's checkout
        run: git config --system --add safe.directory '*'
      - name: Run the linters
        run: make lint
      - name: Run the unit tests
        run: make unit
