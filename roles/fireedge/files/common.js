// SPDX-License-Identifier: Apache-2.0
// Written by nebula.ha.fireedge: what several preloads need.
'use strict'

const { AsyncLocalStorage } = require('node:async_hooks')
const { createCipheriv, createDecipheriv, hkdfSync, randomBytes } = require('node:crypto')
const { readFileSync } = require('node:fs')
const http = require('node:http')
const Module = require('node:module')
const { isIP } = require('node:net')
const { text } = require('node:stream/consumers')

// FireEdge's child processes must not load the preloads.
delete process.env.NODE_OPTIONS

const BALANCERS = (process.env.FIREEDGE_BALANCERS ?? '').split(',')
// Identifies the requests that this process sends to itself.
const RELAY_SECRET = randomBytes(16).toString('hex')
const TIMEOUT_MS = 30000

/** The request being served: `request`, `response`, the client's `address`, and the `sessions` and `tokens` of api_calls.js. */
const current = new AsyncLocalStorage()

/** Keeps a stream's events in a context. They come from a socket, which other users' requests share. */
const bindEvents = (stream, context) => {
  const emitEvent = stream.emit.bind(stream)
  stream.emit = (...values) => current.run(context, emitEvent, ...values)
}

const unmap = (address = '') => address.replace(/^::ffff:(?=\d+\.)/, '')

const findAddress = ({ socket, headers }) => {
  const peer = unmap(socket.remoteAddress)
  const forwarded = unmap(headers['x-forwarded-for'])

  return (BALANCERS.includes(peer) || headers['x-nebula-relay'] === RELAY_SECRET) && isIP(forwarded) ? forwarded : peer
}

const { emit } = http.Server.prototype
http.Server.prototype.emit = function (event, ...values) {
  if (event === 'listening') reportUnusedLibraries()
  if (event !== 'request') return emit.call(this, event, ...values)

  const [request, response] = values
  const context = { request, response, address: findAddress(request), sessions: [], tokens: [] }
  bindEvents(request, context)

  return current.run(context, () => emit.call(this, event, ...values))
}

/** Sends a request to this FireEdge for the client of `request`, and resolves to the response. */
const relay = (request, options, body) =>
  new Promise((resolve, reject) => {
    const { localAddress: host, localPort: port } = request.socket
    if (!port) throw new Error('The client has disconnected.')
    const headers = { ...options.headers, 'x-forwarded-for': findAddress(request), 'x-nebula-relay': RELAY_SECRET }
    current.run(undefined, () => http.request({ ...options, host, port, headers, agent: false }, resolve).on('error', reject).end(body))
  })

/** Resolves to the HTTP `status`, and to an object's `data` if oned shows it to the session in these headers. */
const readObject = async (request, kind, id, given) => {
  const headers = Object.fromEntries(Object.entries(given).filter(([name]) => ['authorization', 'cookie'].includes(name)))
  const answer = await relay(request, { path: `/fireedge/api/${kind}/info/${id}`, headers, signal: AbortSignal.timeout(TIMEOUT_MS) })
  const body = await text(answer)

  return { status: answer.statusCode, data: answer.statusCode === 200 ? JSON.parse(body).data : undefined }
}

/** Like readObject. What the API gate shows a viewer gives no access to the VM's log and consoles. */
const readVm = async (request, id, given = request.headers) => {
  const { status, data } = await readObject(request, 'vm', id, given)

  return { status, vm: data?.VM?.NEBULA_HA_REDACTED ? undefined : data?.VM }
}

// FireEdge loads its libraries before it listens. One that a release has replaced or bundled cannot be wrapped.
const unusedLibraries = new Set()
const reportUnusedLibraries = () => {
  for (const name of unusedLibraries) log(`this FireEdge does not load ${name}, so the preload that wraps it has no effect`)
  unusedLibraries.clear()
}

/** Gives FireEdge `wrap(library)` whenever it requires the library `name`. */
const wrapLibrary = (name, wrap) => {
  unusedLibraries.add(name)
  const { require: load } = Module.prototype
  Module.prototype.require = function (id) {
    unusedLibraries.delete(id)

    return id === name ? wrap(load.call(this, id)) : load.call(this, id)
  }
}

let secret
/** Returns a key that all web hosts share. */
const deriveKey = (purpose) => {
  secret ??= readFileSync(`${process.env.ONE_LOCATION ? `${process.env.ONE_LOCATION}/var` : '/var/lib/one'}/.one/fireedge_key`)
  if (!secret.length) throw new Error('fireedge_key is empty')

  return Buffer.from(hkdfSync('sha256', secret, '', purpose, 32))
}

const seal = (key, value) => {
  const nonce = randomBytes(12)
  const cipher = createCipheriv('aes-256-gcm', key, nonce)

  return Buffer.concat([nonce, cipher.update(JSON.stringify(value)), cipher.final(), cipher.getAuthTag()])
}

/** Returns the value, or undefined unless it was sealed with this key. */
const unseal = (key, data) => {
  try {
    const cipher = createDecipheriv('aes-256-gcm', key, data.subarray(0, 12), { authTagLength: 16 }).setAuthTag(data.subarray(-16))

    return JSON.parse(Buffer.concat([cipher.update(data.subarray(12, -16)), cipher.final()]))
  } catch {
    return undefined
  }
}

const log = (message) => console.log(`${new Date().toISOString()} nebula.ha.fireedge: ${message}`)

module.exports = { bindEvents, current, deriveKey, log, readObject, readVm, relay, seal, unseal, wrapLibrary }
