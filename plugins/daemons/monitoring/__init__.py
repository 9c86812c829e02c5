# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Continuous health checks.

On every host, `prober` runs the probes of nebula.ha.health as root, and `exporter` serves the results without
privileges. The exporter of each front-end also evaluates all hosts' results, for Prometheus and the status page.
"""
