// SPDX-License-Identifier: Apache-2.0
// Written by nebula.ha.fireedge: makes a login valid on every web host.
//
// FireEdge keeps sessions in two in-memory objects: sessionStore lists each user's tokens, and tokenIndex holds a token until its logout.
// This file is loaded before FireEdge. Several times a second it records local changes, synchronizes them with the other web hosts through
// memcached, and rebuilds both objects. Requests never wait for it.
'use strict'

const { createHash, randomBytes } = require('node:crypto')
const http = require('node:http')
const net = require('node:net')
const { deriveKey, log, seal, unseal } = require('./common.js')

const SYNC_INTERVAL_MS = 150
const TIMEOUT_MS = 1000
// Seconds for which a logout stays in the cache. If a host that missed it republishes the token, the others republish the logout.
const LOGOUT_RETENTION_S = 60

// By token: the user, the expiry time in seconds, and the number of logins and logouts. An odd count means logged in, and the higher count
// wins. `since` is when this host learned of the change.
const tokenStates = new Map()
// The counts last read from the cache, and the version of that item.
let cachedCounts = new Map()
let cachedVersion

// Whether FireEdge's objects and the cache, respectively, need an update.
let changed = false
let unsent = false

const seconds = () => Date.now() / 1000
const record = (token, user, expires, count) => {
  tokenStates.set(token, { user, expires, count, since: seconds() })
  changed = unsent = true
}

const isTableOf = (table, fits) => table?.constructor === Object && Object.values(table).every(fits)
const isLogin = (login) => typeof login?.token === 'string' && Number.isFinite(login.expires)
const hasKnownStore = () =>
  isTableOf(global.sessionStore, (user) => Array.isArray(user?.tokens) && user.tokens.every(isLogin)) &&
  isTableOf(global.tokenIndex, (entry) => typeof entry?.user === 'string' && Number.isInteger(entry.pos))

class UnknownStore extends Error {}

/** Logs the reason, and adds it to every response, where health finds it. */
const reportDisabled = ({ message, code }) => {
  log(`login sharing is disabled: ${message}`)
  const { emit } = http.Server.prototype
  http.Server.prototype.emit = function (event, ...values) {
    if (event === 'request') values[1].setHeader('X-Nebula-Unshared', code ?? message)

    return emit.call(this, event, ...values)
  }
}

/** Records FireEdge's changes, merges those of other hosts, and writes the result back to FireEdge. */
const merge = (remote) => {
  if (!hasKnownStore()) throw new UnknownStore('FireEdge stores sessions in an unknown way')
  const { sessionStore, tokenIndex } = global
  for (const [token, { user, expires, count }] of tokenStates) {
    // Two logins can share a token, and FireEdge removes only one of them. Here a logout ends both.
    if (count % 2 && !(token in tokenIndex)) record(token, user, expires, count + 1)
  }
  for (const [user, { tokens }] of Object.entries(sessionStore)) {
    for (const { token, expires } of tokens) {
      const count = tokenStates.get(token)?.count ?? 0
      if (count % 2 === 0 && token in tokenIndex) record(token, user, expires, count + 1)
    }
  }
  for (const [token, user, expires, count] of remote) {
    const own = tokenStates.get(token)
    if (!own || own.count < count) record(token, user, expires, count)
    else if (own.count > count) own.since = seconds()
  }
  const now = seconds()
  for (const [token, { expires }] of tokenStates) if (expires <= now) changed = tokenStates.delete(token)
  if (!changed) return
  changed = false
  const store = {}
  const index = {}
  for (const [token, { user, expires, count }] of tokenStates) {
    if (count % 2) {
      const { tokens } = (store[user] ??= { tokens: [] })
      index[token] = { user, pos: tokens.push({ token, expires }) - 1 }
    }
  }
  Object.assign(global, { sessionStore: store, tokenIndex: index })
}

const isPublished = ({ count, since }) => count % 2 === 1 || since > seconds() - LOGOUT_RETENTION_S
const isCacheOutdated = () => [...tokenStates].some(([token, login]) => isPublished(login) && login.count > (cachedCounts.get(token) ?? 0))

/**
 * Sends one command to memcached, and returns the response's header words and data. Each command uses a new connection, because the proxy
 * routes only new connections to the cache that the other web hosts use.
 */
const request = (cache, command, payload = '') =>
  new Promise((resolve, reject) => {
    let response = Buffer.alloc(0)
    const socket = net.connect(cache)
    // FireEdge may have blocked the event loop, so read pending data before timing out.
    const timer = setTimeout(() => setImmediate(() => socket.destroy(new Error('timed out'))), TIMEOUT_MS)
    socket.on('error', reject)
    socket.on('close', () => {
      clearTimeout(timer)
      reject(new Error('connection closed'))
    })
    socket.on('data', (chunk) => {
      response = Buffer.concat([response, chunk])
      const end = response.indexOf('\r\n')
      const words = response.toString('latin1', 0, Math.max(end, 0)).split(' ')
      const size = words[0] === 'VA' ? Number(words[1]) : 0
      if (end < 0 || response.length < end + 2 + size) return
      resolve({ words, data: response.subarray(end + 2, end + 2 + size) })
      socket.destroy()
    })
    socket.write(Buffer.concat([Buffer.from(`${command}\r\n`), Buffer.from(payload), Buffer.from(payload && '\r\n')]))
  })

/** Reads the cache if it has changed, and writes the changes that it lacks. */
const synchronize = async (cache, key, item) => {
  const { words } = await request(cache, `mg ${item} f`)
  if (words[1] === cachedVersion && !unsent) return
  for (;;) {
    const found = await request(cache, `mg ${item} v f c`)
    const [, , flags, cas] = found.words
    // An item that is missing, or not sealed with this key, will be overwritten.
    const remote = unseal(key, found.data) ?? []
    merge(remote)
    cachedCounts = new Map(remote.map(([token, , , count]) => [token, count]))
    cachedVersion = flags
    unsent = isCacheOutdated()
    if (!unsent) return
    const logins = [...tokenStates].filter(([, login]) => isPublished(login))
    const encrypted = seal(key, logins.map(([token, { user, expires, count }]) => [token, user, expires, count]))
    // Compare-and-swap fails if another host wrote first. The version is random, so that it differs between two caches.
    const condition = cas ? `C${cas.slice(1)}` : 'ME'
    const response = await request(cache, `ms ${item} ${encrypted.length} F${randomBytes(4).readUInt32BE()} ${condition}`, encrypted)
    if (!['HD', 'EX', 'NF', 'NS'].includes(response.words[0])) throw new Error(response.words.join(' '))
  }
}

const startSharing = () => {
  const [host, port] = process.env.FIREEDGE_CACHE.split(':')
  const key = deriveKey('logins')
  // Clouds that share a cache have different keys, and therefore different items.
  const item = `fireedge-${createHash('sha256').update(key).digest('hex')}`
  let shared = true
  const poll = async () => {
    let failure = ''
    try {
      merge([])
      await synchronize({ host, port: Number(port) }, key, item)
    } catch (error) {
      if (error instanceof UnknownStore) return reportDisabled(error)
      failure = error.message
    }
    if (shared !== !failure) log(failure ? `cannot share logins with other web hosts: ${failure}` : 'logins are shared again')
    shared = !failure
    setTimeout(poll, SYNC_INTERVAL_MS).unref()
  }
  // Open FireEdge's port only after the first synchronization has succeeded or failed.
  const { listen } = net.Server.prototype
  net.Server.prototype.listen = function (...options) {
    net.Server.prototype.listen = listen
    poll().then(() => this.listen(...options))
    return this
  }
}

try {
  startSharing()
} catch (error) {
  reportDisabled(error)
}
