# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Let restic make a complete backup of a VM's Ceph disks while it reads only their changes. Runs on the VM's node.

restic cannot be told which ranges have changed, but it skips a file whose path, size and mtime are those in an earlier
snapshot. So it is shown each disk as a directory of segments, and a segment keeps its mtime only while it keeps its
content. This holds for any earlier snapshot in any repository, and a file that restic does read has the disk's data.
"""
