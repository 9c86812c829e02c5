// SPDX-License-Identifier: Apache-2.0
// Written by nebula.ha.fireedge: connects a console only to the VM for which it was requested, and without files (docs/upstream.md, fireedge_consoles).
//
// A console's token is sealed with the VM's ID and the user's session. At each connection, the user must still see the VM, and a VNC port
// must belong to it. SSH and RDP never lead to a host. Each tunnel has a port that this process holds until the console closes.
'use strict'

const { spawn } = require('node:child_process')
const { once } = require('node:events')
const { readFile } = require('node:fs/promises')
const http = require('node:http')
const net = require('node:net')
const { networkInterfaces } = require('node:os')
const { pipeline } = require('node:stream')
const { current, deriveKey, log, readObject, readVm, seal, unseal, wrapLibrary } = require('./common.js')

// Only front-ends have SSH access to the nodes. Other web hosts connect directly, which the nodes' firewall allows.
const HAS_SSH = process.env.FIREEDGE_SSH === 'true'
const IS_ENFORCED = process.env.FIREEDGE_ALLOW_LIST === 'enforce'
const LOOPBACK = '127.0.0.1'
const ACTIVE = '3'
const ONEADMIN = '0'
const EXCLUSIONS = `${process.env.ONE_LOCATION ?? ''}/etc/nebula-ha/console-exclusions`
const LOCAL_NETWORKS = /^(0|127|169\.254)\./
// guacd's parameters for drives, printers, SFTP and recordings. Each feature is off without them.
const FILE_SETTING = /drive|print|sftp|recording|typescript/

const { emit } = http.Server.prototype
http.Server.prototype.emit = function (event, ...values) {
  const [request, response] = values
  if (event === 'request' && /\/vm\/[^/?]+\/guacamole\//i.test(request.url)) {
    // Express puts its own `json` into the response's prototype. A download is a file for the user's own viewer.
    response.json = (body) => {
      if (response.statusCode === 200 && !request.query.download) {
        const [cookie] = /\bFireedgeToken=[^;]*/.exec(request.headers.cookie) ?? []
        const grant = { token: body.data, id: parseInt(request.params.id, 10), type: request.params.type?.toLowerCase(), cookie }
        body = { ...body, data: seal(deriveKey('consoles'), grant).toString('base64url') }
      }

      return Object.getPrototypeOf(response).json.call(response, body)
    }
  }

  return emit.call(this, event, ...values)
}

const ownsPort = ({ STATE, TEMPLATE, HISTORY_RECORDS }, { hostname, port }) =>
  STATE === ACTIVE && TEMPLATE.GRAPHICS?.PORT === port && [HISTORY_RECORDS?.HISTORY].flat().at(-1)?.HOSTNAME === hostname

/** Resolves to whether an address can be a guest's. The owner of a network chooses its addresses. */
const isGuestAddress = async (address) => {
  const own = Object.values(networkInterfaces()).flatMap((entries) => entries.map((entry) => entry.address))
  const hosts = (await readFile(EXCLUSIONS, 'utf8')).split('\n')

  return net.isIPv4(address) && !LOCAL_NETWORKS.test(address) && ![...own, ...hosts].includes(address)
}

/** Resolves to whether an administrator chose an address of a VM: it is from a network of theirs, or from a reservation in one. */
const isOperatorsAddress = async (address, { TEMPLATE }, readNetwork) => {
  const nic = [TEMPLATE.NIC ?? [], TEMPLATE.NIC_ALIAS ?? []].flat().find(({ EXTERNAL_IP, IP }) => (EXTERNAL_IP ?? IP) === address)
  const isOperators = (network) => [network?.UID, network?.GID].includes(ONEADMIN)
  const network = await readNetwork(nic?.NETWORK_ID)

  return isOperators(network) || isOperators(await readNetwork(network?.PARENT_NETWORK_ID))
}

/** Resolves to a local address that forwards one connection to the node's port. */
const openTunnel = async ({ hostname, port }, browser) => {
  const server = net.createServer({ noDelay: true }).once('connection', (guacd) => {
    server.on('connection', (other) => other.destroy())
    const ssh = spawn('ssh', ['-o', 'BatchMode=yes', '-W', `${LOOPBACK}:${port}`, '--', hostname], { stdio: ['pipe', 'pipe', 'inherit'] })
    ssh.on('error', ({ message }) => log(`cannot open a console's tunnel: ${message}`))
    pipeline(guacd, ssh.stdin, () => ssh.kill())
    pipeline(ssh.stdout, guacd, () => guacd.destroy())
    browser.once('close', () => guacd.destroy())
  })
  await once(server.listen(0, LOOPBACK), 'listening')
  if (browser.destroyed) {
    server.close()
    throw new Error('The browser has disconnected.')
  }
  browser.once('close', () => server.close())

  return { hostname: LOOPBACK, port: server.address().port }
}

const route = async (connection, { request, grant }) => {
  // With `rangeports`, the browser asks for a tunnel, and FireEdge would open its own.
  const wantsTunnel = connection.rangeports
  delete connection.rangeports
  for (const name of Object.keys(connection)) if (FILE_SETTING.test(name)) delete connection[name]
  const { vm } = await readVm(request, grant.id, { cookie: grant.cookie })
  if (!vm) throw new Error(`The console's session has ended, or cannot read VM ${grant.id}.`)
  if (['ssh', 'rdp'].includes(grant.type)) {
    const address = String(connection.hostname)
    const readNetwork = async (id) => (/^\d+$/.test(id) ? (await readObject(request, 'vn', id, { cookie: grant.cookie })).data?.VNET : undefined)
    if (!(await isGuestAddress(address))) throw new Error(`The console of VM ${grant.id} does not have a guest's address.`)
    if (!IS_ENFORCED || (await isOperatorsAddress(address, vm, readNetwork))) return
    throw new Error(`The console of VM ${grant.id} is not in a network of oneadmin's that its user can read.`)
  }
  if (!ownsPort(vm, connection)) throw new Error(`VM ${grant.id} does not run at the console's address.`)
  if (wantsTunnel && HAS_SSH) Object.assign(connection, await openTunnel(connection, request.socket))
}

wrapLibrary(
  'opennebula-guacamole',
  (Server) =>
    class extends Server {
      constructor(webSocketOptions, guacdOptions, clientOptions, callbacks) {
        const processConnectionSettings = (settings, done, ...rest) =>
          route(settings.connection, current.getStore()).then(() => callbacks.processConnectionSettings(settings, done, ...rest), done)
        super(webSocketOptions, guacdOptions, clientOptions, { ...callbacks, processConnectionSettings })
      }

      newConnection(webSocket) {
        const request = webSocket.upgradeReq
        const url = new URL(request.url, 'http://fireedge')
        const grant = unseal(deriveKey('consoles'), Buffer.from(url.searchParams.get('token') ?? '', 'base64url'))
        if (!grant) return webSocket.close()

        url.searchParams.set('token', grant.token)
        request.url = url.pathname + url.search

        return current.run({ request, grant, sessions: [], tokens: [] }, () => super.newConnection(webSocket))
      }
    }
)
