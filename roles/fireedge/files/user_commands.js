// SPDX-License-Identifier: Apache-2.0
// Written by nebula.ha.fireedge: runs FireEdge's commands as the user who asks for them (docs/upstream.md, fireedge_commands).
//
// FireEdge 7.4.0 starts commands in three ways: spawnSync to save a VM and to import or export a marketplace app, exec to download an app,
// and spawn for a console's SSH tunnel.
'use strict'

const childProcess = require('node:child_process')
const fs = require('node:fs')
const http = require('node:http')
const os = require('node:os')
const path = require('node:path')
const { promisify } = require('node:util')
const { current, readObject } = require('./common.js')

// The options that FireEdge passes. Any other comes from a user's text.
const OPTIONS = new Map([
  ['onevm', ['--persistent']],
  ['onemarketapp', ['--datastore', '--file-datastore', '--market', '--no', '--tag', '--template', '--vmname', '--yes']],
])
const DOWNLOAD = /^DRV_ACTION=[\w+/=]*; (\S+) ((?:https?|s3):\/\/[\w.~:/?#@&=+,%[\]-]+) -$/
const TUNNEL = /^ssh -N -L \d+:[\w.]+:\d+ \w[\w.:-]* & echo \$!$/
// Express ignores the case, and can take a backslash for a slash.
const FLUSH = /[\\/]host[\\/]+flush/i

const { execFile, spawn, spawnSync } = childProcess

const refuse = (message) => ({ status: 1, stdout: Buffer.alloc(0), stderr: Buffer.from(message) })

// Without ONE_AUTH, the command would read oneadmin's credentials.
const runAs = async ({ user, password }, command, words, options) => {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'nebula-auth-'))
  try {
    const file = path.join(directory, 'one_auth')
    fs.writeFileSync(file, `${user}:${password}`, { mode: 0o600 })
    const client = { RUBYOPT: `${process.env.RUBYOPT ?? ''} -r${__dirname}/client_address.rb`, NEBULA_CLIENT_ADDRESS: current.getStore().address }
    const running = promisify(execFile)(command, words, { ...options, env: { ...process.env, ...client, ONE_AUTH: file } })
    running.child.stdin?.end()

    return await running
  } finally {
    fs.rmSync(directory, { recursive: true, force: true })
  }
}

// `onevm save` waits for copies of disks. If FireEdge waited too, it would serve nobody, and the load balancers would end its sessions.
// So the route continues at once, and the command's result replaces its response.
const respondLater = (response, running) => {
  const respond = (id, data) => {
    delete response.json
    response.status(id).json({ id, message: http.STATUS_CODES[id], data: data.trim() })
  }
  response.json = () => response
  running
    .then(
      ({ stdout }) => respond(200, stdout),
      ({ stderr, stdout, message }) => respond(500, stderr || stdout || message)
    )
    .catch(console.error)

  return { status: 0, stdout: Buffer.alloc(0) }
}

childProcess.spawnSync = (command, given, options) => {
  const { request, response } = current.getStore() ?? {}
  const known = OPTIONS.get(command)
  if (!request && !known) return spawnSync(command, given, options)
  // FireEdge sets `auth` when it checks the session.
  if (!known || !request?.auth?.user || !request.auth.password) return refuse(`${command} cannot be run with your credentials.`)

  const words = given.map(String)
  // Every local user can read a command line.
  if (words.at(-4) === '--user' && words.at(-2) === '--password') words.splice(-4)
  if (words.some((word) => /^-(?!\d+$)/.test(word) && !known.includes(word))) return refuse('A name must not begin with a hyphen.')
  // The form sends a Boolean, and FireEdge looks for a string.
  if (command === 'onevm' && request.body?.persistent === true && !words.includes('--persistent')) words.push('--persistent')

  return respondLater(response, runAs(request.auth, command, words, options))
}

// An app's SOURCE must not reach a shell, or name a file of this host.
childProcess.exec = (script, ...rest) => {
  const [, downloader, source] = DOWNLOAD.exec(script) ?? []
  if (source) return execFile(downloader, [source, '-'], ...rest)

  const response = current.getStore()?.response
  if (response) response.statusCode = 400

  return execFile('false', [], ...rest)
}

// A VM's owner chooses the address and port of an SSH or RDP console.
childProcess.spawn = (command, words, ...rest) => {
  if (command === 'bash' && !TUNNEL.test(words[1])) throw new Error("The console's address or port is invalid.")

  return spawn(command, words, ...rest)
}

// FireEdge flushes a host with its own account, for anyone who is logged in.
const isAdministrator = async (request) => {
  const { data } = await readObject(request, 'user', -1, request.headers)

  return [data?.USER?.GROUPS?.ID].flat().map(String).includes('0')
}

const { emit } = http.Server.prototype
http.Server.prototype.emit = function (event, ...values) {
  const [request, response] = values
  if (event !== 'request' || !FLUSH.test(request.url.split('?')[0])) return emit.call(this, event, ...values)

  const forbid = () => response.writeHead(403, { 'Content-Type': 'application/json' }).end(JSON.stringify({ id: 403, message: 'Forbidden' }))
  isAdministrator(request).then((may) => (may ? emit.call(this, event, ...values) : forbid()), forbid)

  return true
}
