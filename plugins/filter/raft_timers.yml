# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: raft_timers
  short_description: Compute a server's Raft timers and health polling interval
  version_added: 0.3.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Returns the values of a timing profile for the server of a given rank, in milliseconds.
    - M(nebula.ha.preflight_inventory) checks that overridden values are consistent with each other.
  positional: rank, own
  options:
    _input:
      description: The profile, C(default), C(fast) or C(upstream).
      type: str
      required: true
    rank:
      description: Zero-based position of the server among the front-ends.
      type: int
      default: 0
    own:
      description:
        - Overrides for the profile, with the keys election_timeout_ms, election_timeout_step_ms, broadcast_timeout_ms and
          xmlrpc_timeout_ms. Empty values are ignored.
      type: dict
      default: {}

EXAMPLES: |
  - name: Show the Raft timers of the second server
    ansible.builtin.debug:
      msg: "{{ ('fast' | nebula.ha.raft_timers(1)).election_timeout_ms }}"

  - name: Show the timers with a custom election timeout
    ansible.builtin.debug:
      msg: "{{ ('fast' | nebula.ha.raft_timers(1, {'election_timeout_ms': 3000})).election_timeout_ms }}"

RETURN:
  _value:
    description:
      - A dictionary with election_timeout_ms (for this rank), election_timeout_step_ms, broadcast_timeout_ms,
        xmlrpc_timeout_ms, probe_interval_ms (for the health agent) and outlived_ms (the time after which a leader without
        a quorum is stopped).
    type: dict
