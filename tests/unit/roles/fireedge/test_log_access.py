# SPDX-License-Identifier: Apache-2.0
"""The preload script that authorizes requests for VM logs, in front of a server that answers as FireEdge does."""

from __future__ import annotations

import json
import subprocess

from tests.unit.roles.simulated_hosts import ROOT

SERVER = """
const http = require('http')
const server = http.createServer(({ url, headers }, response) => {
  const info = url.includes('/vm/info/')
  const status = !headers.cookie ? 401 : info && !url.endsWith('/7') ? 404 : 200
  const VM = { ID: '7', ...(headers.cookie === 'viewer' && { NEBULA_HA_REDACTED: 'YES' }) }
  response.writeHead(status).end(JSON.stringify({ data: info && status === 200 ? { VM } : 'text' }))
})
server.listen(0, '127.0.0.1', async () => {
  const statuses = []
  for (const [path, cookie] of JSON.parse(process.argv[1])) {
    const options = { host: '127.0.0.1', port: server.address().port, path, headers: { cookie }, agent: false }
    statuses.push((await new Promise((resolve) => http.get(options, resolve))).resume().statusCode)
  }
  console.log(JSON.stringify(statuses))
  server.close()
})
"""
EXPECTED = {
    ("/fireedge/api/vm/7/logs?zone=0", "session"): 200,
    ("/fireedge/api/vm/7/logs", ""): 401,
    ("/fireedge/api/vm/7/logs", "viewer"): 403,
    ("/fireedge/api/vm/8/logs", "session"): 403,
    ("/fireedge/api/VM/8/Logs/", "session"): 403,
    ("/fireedge/api/vm/%38/logs", "session"): 400,
    ("/fireedge/api/vmpool/info", "session"): 200,
}


def test_vm_log_is_served_only_to_a_user_who_may_see_the_vm() -> None:
    preload = ROOT / "roles/fireedge/files/log_access.js"
    command = ["node", f"--require={preload}", "-e", SERVER, json.dumps(list(EXPECTED))]
    statuses = json.loads(subprocess.run(command, capture_output=True, text=True, check=True).stdout)
    assert dict(zip(EXPECTED, statuses, strict=True)) == EXPECTED
