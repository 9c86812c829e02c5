#!/usr/bin/python
# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Query every server of a zone."""

from __future__ import annotations

DOCUMENTATION = r"""
module: zone_info
short_description: Query the Raft status, zone document and version of every server in a zone
version_added: 0.1.0
author:
  - Nebula HA contributors (@nebula-ha)
description:
  - Queries all servers of the zone in parallel, and returns each server's response or the reason why there was none.
  - Use M(nebula.ha.zone_health) to evaluate the responses.
extends_documentation_fragment:
  - nebula.ha.connection
  - nebula.ha.attributes.read_only
options:
  servers:
    description:
      - Servers to query in addition to those in the zone document. Needed to find the zone if the oned at O(host) is
        down.
    type: list
    elements: dict
    default: []
    suboptions:
      name:
        description: Name of the server.
        type: str
        required: true
      endpoint:
        description: Endpoint of the server.
        type: str
        required: true
seealso:
  - module: nebula.ha.zone_health
"""

EXAMPLES = r"""
- name: Query all servers of the zone
  nebula.ha.zone_info:
  register: answers
"""

RETURN = r"""
zone:
  description: The zone document of the most up-to-date server. Null if no server returned one.
  returned: success
  type: dict
  contains:
    id:
      description: Id of the zone.
      type: int
    name:
      description: Name of the zone.
      type: str
    enabled:
      description: Whether the zone accepts writes.
      type: bool
    endpoint:
      description: The endpoint that the zone advertises.
      type: str
    servers:
      description: The zone's servers, each with id, name and endpoint.
      type: list
      elements: dict
answers:
  description: The response of each endpoint.
  returned: success
  type: list
  elements: dict
  contains:
    endpoint:
      description: The endpoint that was queried.
      type: str
    version:
      description: The running OpenNebula version. Null while there is no leader.
      type: str
    seconds:
      description: Seconds until the first response or the failure.
      type: float
    raft:
      description: >-
        The Raft status, with server_id, state (solo, candidate, follower or leader), term, voted_for, commit, index,
        log_term and fedlog_index. Null if the server did not respond.
      type: dict
    zone:
      description: This server's copy of the zone document.
      type: dict
    failure:
      description: The kind, detail and errno of a failed request.
      type: dict
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.nebula.ha.plugins.module_utils._api.client import CredentialsError, poll_servers, read_session
from ansible_collections.nebula.ha.plugins.module_utils._api.connection import (
    connection_spec,
    expected_from,
    expected_spec,
    first_endpoint,
    validate_connection,
)
from ansible_collections.nebula.ha.plugins.module_utils._api.model import response_dict, zone_dict
from ansible_collections.nebula.ha.plugins.module_utils._health.zone_evaluation import authority


def main() -> None:
    """Query the servers and return their responses."""
    module = AnsibleModule(argument_spec={**connection_spec(), "servers": expected_spec()}, supports_check_mode=True)
    error_message = validate_connection(module.params)
    if error_message:
        module.fail_json(msg=error_message)
    try:
        session = read_session(module.params["auth_file"])
    except CredentialsError as error:
        module.fail_json(msg=f"{error}.")
    endpoints = [first_endpoint(module.params)] + [item.endpoint for item in expected_from(module.params)]
    responses = poll_servers(endpoints, session, module.params["timeout"], module.params["zone_id"])
    best = authority(responses)
    module.exit_json(
        changed=False,
        zone=zone_dict(best.zone) if best is not None and best.zone is not None else None,
        answers=[response_dict(response) for response in responses],
    )


if __name__ == "__main__":
    main()
