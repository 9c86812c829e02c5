# SPDX-License-Identifier: Apache-2.0
"""The preload script for logins as name@domain, in front of a server that answers as FireEdge does."""

import json
import subprocess

from tests.unit.roles.simulated_hosts import ROOT

SERVER = """
const passwords = { alice: 'nebula-ha-domain/example.org/pä:ss', local: 'own', 'alice@example.org': 'own' }
passwords.bob = 'nebula-ha-domain/example.org/same'
const server = require('http').createServer(async (request, response) => {
  const { user, token } = await require('stream/consumers').json(request)
  if (user === 'bob@example.org') return response.writeHead(401).end('{"data":{"status":"invalid_2fa"}}')
  response.writeHead(passwords[user] === token ? 200 : 401, { 'Set-Cookie': user }).end('{}')
})
server.listen(0, '127.0.0.1', async () => {
  const accounts = []
  for (const [user, token] of JSON.parse(process.argv[1])) {
    const url = `http://127.0.0.1:${server.address().port}/fireedge/api/auth/`
    const response = await fetch(url, { method: 'POST', body: JSON.stringify({ user, token }) })
    accounts.push(response.ok ? response.headers.get('set-cookie') : response.status)
  }
  console.log(JSON.stringify(accounts))
  server.close()
})
"""
EXPECTED = {
    ("alice@example.org", "pä:ss"): "alice",
    ("Alice@EXAMPLE.org", "pä:ss"): "alice",
    ("alice@example.org", "wrong"): 401,
    ("alice@example.org", "own"): "alice@example.org",
    ("bob@example.org", "same"): 401,
    ("local", "own"): "local",
    ("local@example.org", "own"): 401,
}


def test_name_with_a_domain_reaches_the_directory_user_and_no_local_namesake():
    preload = ROOT / "roles/fireedge/files/domain_logins.js"
    command = ["node", f"--require={preload}", "-e", SERVER, json.dumps(list(EXPECTED))]
    accounts = json.loads(subprocess.run(command, capture_output=True, text=True, check=True).stdout)
    assert dict(zip(EXPECTED, accounts, strict=True)) == EXPECTED
