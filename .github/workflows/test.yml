---
name: Tests

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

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
          - {ansible_core: "2.19.0", python: "3.13"}  # the newest Python that this release supports
          - {ansible_core: "2.22.*", python: "3.15"}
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

  release:
    name: The release check on the test double
    if: github.event_name != 'pull_request'
    runs-on: ubuntu-latest
    # The lab's hosts need loop devices, and directories that are not on the container's overlay.
    container:
      image: python:3.15-bookworm
      options: --init --privileged
      volumes:
        - /dev:/dev
        - /mnt/nebula-lab:/var/lib/nebula-lab
        - /mnt/nebula-lab-cache:/var/cache/nebula-lab
    timeout-minutes: 180
    steps:
      - name: Check out the repository with the last release
        uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - name: Let root use the runner's checkout
        run: git config --system --add safe.directory '*'
      - name: Run the release check
        run: make test-release
      - name: Keep the logs
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs
          path: tests/output
