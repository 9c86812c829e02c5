# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The ports of nebula-ha's protocol. They are apart from it, because the responder must start with few imports."""

PORT = 2650
# Some BMCs that share the host's NIC take the packets for the ports 623 and 664.
SOURCE_PORTS = range(665, 1024)
