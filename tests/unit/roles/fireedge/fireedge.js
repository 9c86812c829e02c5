// SPDX-License-Identifier: Apache-2.0
// A test double that stores logins as FireEdge does: in two global objects, which it creates if they do not exist.
'use strict'

const http = require('node:http')
const { URL } = require('node:url')

// STORE imitates other releases: `private` has no global objects, and `text` another type of expiry time.
const { STORE } = process.env
const global = STORE === 'private' ? {} : globalThis
global.sessionStore ??= {}
global.tokenIndex ??= {}

const tokensOf = (user) => (global.sessionStore[user] ??= { tokens: [] }).tokens

// With MANUAL_TIMEOUTS, the timeout of a request to the cache expires only when a test says so. Shorter timers are the pauses between
// synchronizations, which run as usual and are recorded.
const timeouts = new Map()
const pauses = []
if (process.env.MANUAL_TIMEOUTS) {
  const { setTimeout, clearTimeout } = global
  global.setTimeout = (callback, ms) => {
    if (ms < 1000) {
      pauses.push(ms)
      return setTimeout(callback, ms)
    }
    const handle = {}
    timeouts.set(handle, callback)
    return handle
  }
  global.clearTimeout = (handle) => timeouts.delete(handle) || clearTimeout(handle)
}

const answers = {
  'fireedge/sunstone': () => '<title>Sunstone by OpenNebula</title>',
  pauses: () => JSON.stringify(pauses),
  pending: () => String(timeouts.size > 0),
  expire: () => {
    timeouts.forEach((callback) => callback())
    timeouts.clear()
    return 'expired'
  },
  // A user's logins share one token until it expires, and each login adds another entry for it.
  login: ({ user, expires }) => {
    const live = tokensOf(user).find((login) => login.expires > Date.now() / 1000)
    const held = live ?? { token: `${user}-${expires}`, expires: STORE === 'text' ? expires : Number(expires) }
    global.tokenIndex[held.token] = { user, pos: tokensOf(user).push({ ...held }) - 1 }
    return held.token
  },
  logout: ({ token }) => {
    const { user, pos } = global.tokenIndex[token] ?? {}
    if (!user) return 'unknown'
    tokensOf(user).splice(pos, 1)
    if (!tokensOf(user).length) delete global.sessionStore[user]
    delete global.tokenIndex[token]
    return 'gone'
  },
  valid: ({ user, token }) =>
    String(Boolean(global.sessionStore[user]?.tokens.some((login) => login.token === token && login.expires > Date.now() / 1000))),
  zones: () => {
    const before = globalThis.zones ?? 'none'
    globalThis.zones = [
      { id: '0', name: 'here', rpc: 'https://one.example/RPC2' },
      { id: '100', name: 'elsewhere', rpc: 'https://two.example/RPC2' },
    ]
    return JSON.stringify([before, globalThis.zones])
  },
  options: () => process.env.NODE_OPTIONS ?? 'none',
  later: ({ seconds }) => {
    const { now } = Date
    Date.now = () => now() + seconds * 1000
    return 'later'
  },
}

const serve = (request, response) => {
  const { pathname, searchParams } = new URL(request.url, 'http://fireedge')
  response.end(answers[pathname.slice(1)](Object.fromEntries(searchParams)))
}
process.on('uncaughtException', () => {}) // uncaught exceptions do not stop the process
const server = http.createServer(serve)
server.on('error', (error) => {
  throw error
})
server.listen(Number(process.argv[2]), '127.0.0.1')
