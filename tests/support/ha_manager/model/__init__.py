# SPDX-License-Identifier: Apache-2.0
"""A model of a cloud that drives the HA manager's decisions through random faults."""
