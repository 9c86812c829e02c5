# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check oned's requests to its datastore driver, which trusts what users write (docs/upstream.md, defect 30).

The guard also keeps the driver from filling a disk (staging.py), and from reading tenants' files (imports.py).
"""
