# SPDX-License-Identifier: Apache-2.0
"""The simulator: the real HA manager in a modelled cloud with random faults. CONTRIBUTING.md says how to run it."""
