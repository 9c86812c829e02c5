# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Query the servers of a zone (client), parse the responses (model) and evaluate zone health (checks, judge).

Uses only the standard library and relative imports, because plugins/daemons runs it on hosts with Python 3.9.
"""

from __future__ import annotations
