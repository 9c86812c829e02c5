# SPDX-License-Identifier: Apache-2.0
"""The preload for FireEdge's commands, in a server that starts them as FireEdge 7.4.0 does."""

import json
import os
import subprocess

import pytest

from tests.unit.roles.simulated_hosts import ROOT

SERVER = """
const { exec, spawn, spawnSync } = require('child_process')
const http = require('http')
const { text } = require('stream/consumers')
Object.assign(http.ServerResponse.prototype, {
  status(statusCode) { return Object.assign(this, { statusCode }) },
  json({ data }) { this.end(this.statusCode === 200 ? data : `${this.statusCode} ${data}`) },
})
const handle = (request, response) => {
  const { user, run, source, tunnel } = request.body
  if (user) request.auth = { user, password: 'token' }
  if (source) return exec(`DRV_ACTION=YQ==; echo ${source} -`, {}, () => {}).stdout.pipe(response)
  if (tunnel) return spawn('bash', ['-c', `ssh -N -L 5900:127.0.0.1:${tunnel} & echo $!`], {}).stderr.pipe(response)
  const result = spawnSync(run[0], run.slice(1), {})
  response.status(result.status ? 500 : 200).json({ data: result.status ? result.stderr : result.stdout })
}
const server = http.createServer((request, response) => {
  request.on('data', (body) => (request.body = JSON.parse(body))).on('end', () => {
    try { handle(request, response) } catch (error) { response.end(error.message) }
  })
}).listen(0, '127.0.0.1', async () => {
  const agent = new http.Agent({ keepAlive: true, maxSockets: 2 })
  const send = async (body) => {
    const options = { host: '127.0.0.1', port: server.address().port, method: 'POST', agent }
    const answer = await new Promise((resolve) => http.request(options, resolve).end(JSON.stringify(body)))
    return (await text(answer)).trim() || answer.statusCode
  }
  console.log(JSON.stringify(await Promise.all(JSON.parse(process.argv[1]).map(send))))
  process.exit()
})
"""
SAVE = ["onevm", "save", "7", "my copy"]
CASES = {
    # Neither of these two commands ends before the other has started.
    "slow command": ({"user": "alice", "run": ["onevm", "read"]}, "written"),
    "command during a slow one": ({"user": "bob", "run": ["onevm", "write"]}, 200),
    "failure": ({"user": "bob", "run": ["onevm", "fail"]}, "500 over quota"),
    "client's address": ({"user": "bob", "run": ["onevm", "header"]}, "127.0.0.1"),
    "save": ({"user": "alice", "run": SAVE}, "alice:token save 7 my copy"),
    "persistent": ({"user": "bob", "run": SAVE, "persistent": True}, "bob:token save 7 my copy --persistent"),
    "no session": ({"run": SAVE}, "500 onevm cannot be run with your credentials."),
    "option as name": ({"user": "bob", "run": [*SAVE[:3], "--help"]}, "500 A name must not begin with a hyphen."),
    "import": ({"user": "eve", "run": ["onemarketapp", "vm", "import", 7, "--no"]}, "eve:token vm import 7 --no"),
    "export": (
        {"user": "bob", "run": ["onemarketapp", "export", "--datastore", 1, "--user", "bob", "--password", "token"]},
        "bob:token export --datastore 1",
    ),
    "download": ({"source": "https://apps.test/a?b=1&c=2"}, "https://apps.test/a?b=1&c=2 -"),
    "download of a file": ({"source": "/srv/file"}, 400),
    "tunnel": ({"tunnel": "5907 node-1.test"}, "-N -L 5900:127.0.0.1:5907 node-1.test"),
    "tunnel with a bad port": ({"tunnel": "$PORT node-1.test"}, "The console's address or port is invalid."),
}


@pytest.fixture(scope="module")
def answers(tmp_path_factory):
    programs, scratch = tmp_path_factory.mktemp("bin"), tmp_path_factory.mktemp("scratch")
    os.mkfifo(programs / "pipe")
    client = f"""case $1 in
        read) timeout 30 cat {programs}/pipe ;;
        write) timeout 30 sh -c 'echo written >{programs}/pipe' ;;
        header) ruby -e 'require "net/http"; puts Net::HTTP::Post.new("/")["X-Forwarded-For"]' ;;
        fail) echo over quota >&2; exit 1 ;;
        *) echo "$(cat "$ONE_AUTH" -)" "$@" ;;
    esac"""
    for name, script in {"onevm": client, "onemarketapp": client, "ssh": 'echo "$@" >&2'}.items():
        (programs / name).write_text(f"#!/bin/sh\n{script}\n")
        (programs / name).chmod(0o755)
    bodies = json.dumps([body for body, _expected in CASES.values()])
    command = ["node", "--require", ROOT / "roles/fireedge/files/user_commands.js", "-e", SERVER, bodies]
    # With SHLVL, bash reads no startup file that could change PATH.
    environment = {"PATH": f"{programs}:{os.environ['PATH']}", "TMPDIR": str(scratch), "SHLVL": "1"}
    output = subprocess.check_output(command, env=environment, timeout=120)
    assert not list(scratch.iterdir()), "credentials were left behind"
    return dict(zip(CASES, json.loads(output), strict=True))


@pytest.mark.parametrize("name", CASES)
def test_command_runs_as_the_user_and_takes_text_as_text(answers, name):
    assert answers[name] == CASES[name][1]


FLUSH_SERVER = """
const http = require('http')
const server = http.createServer(({ url, headers }, response) => {
  response.end(JSON.stringify({ data: { USER: { GROUPS: { ID: JSON.parse(headers.cookie) } } } }))
}).listen(0, '127.0.0.1', async () => {
  for (const [path, cookie] of JSON.parse(process.argv[1])) {
    const options = { host: '127.0.0.1', port: server.address().port, method: 'POST', path, headers: { cookie } }
    const answer = await new Promise((resolve) => http.request({ ...options, agent: false }, resolve).end())
    console.log(answer.resume().statusCode)
  }
  server.close()
})
"""


def test_only_an_administrator_flushes_a_host():
    expected = {
        ("/fireedge/api/host/flush/1", '"0"'): "200",
        ("/fireedge/api/host/flush/1", '["100", "0"]'): "200",
        ("/fireedge/api/host/flush/1", '"100"'): "403",
        ("/fireedge/api/HOST/Flush/1?zone=0", '["1", "100"]'): "403",
        ("/fireedge/api/host/rename/1", '"100"'): "200",
    }
    preload = ROOT / "roles/fireedge/files/user_commands.js"
    command = ["node", f"--require={preload}", "-e", FLUSH_SERVER, json.dumps(list(expected))]
    assert subprocess.run(command, capture_output=True, text=True, check=True).stdout.split() == [*expected.values()]
