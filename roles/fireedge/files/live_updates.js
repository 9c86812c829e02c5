// SPDX-License-Identifier: Apache-2.0
// Written by nebula.ha.fireedge: sends new states to open pages (docs/upstream.md, fireedge_updates).
//
// While a page is open, the leader's API gate is asked which objects have changed lately. Each is then read with the page's own session, so
// oned authorizes every update. The gate's list also covers the time in which a page or this host was disconnected.
'use strict'

const http = require('node:http')
const { text } = require('node:stream/consumers')
const { current, log, relay, wrapLibrary } = require('./common.js')

const POLL_MS = 400
const POLL_TIMEOUT_MS = 3000
const READ_TIMEOUT_MS = 30000
const RETRY_MS = 2000
// oned announces a change before it commits it, and a follower has it later still. So an object is read again after these pauses.
const REREAD_MS = [300, 2000, 10000]
// Leaves most of the workers to the users' own requests.
const MAX_READS = 8
const MAX_IDS_PER_READ = 200
// By the client's name: the name in oned's events, and the route.
const KINDS = new Map([
  ['VM', ['VM', 'vm']],
  ['HOST', ['HOST', 'host']],
  ['IMAGE', ['IMAGE', 'image']],
  ['VNET', ['NET', 'vn']],
])

// In the order of their turns.
const pages = new Set()
let reads = 0

/** Returns a function that calls FireEdge's API with a request's session, also after its connection has closed. */
const bindSession = ({ socket: { localAddress, localPort, remoteAddress }, headers }) => async (route, body) => {
  const options = {
    path: `/fireedge/api/${route}`,
    method: body ? 'POST' : 'GET',
    headers: { cookie: headers.cookie ?? '', 'content-type': 'application/json' },
    signal: AbortSignal.timeout(READ_TIMEOUT_MS),
  }
  const response = await relay({ socket: { localAddress, localPort, remoteAddress }, headers }, options, JSON.stringify(body))

  return { status: response.statusCode, data: JSON.parse(await text(response)).data }
}

/** A browser's subscription to one object, or to the list of VMs if `id` is undefined. */
class Page {
  seen = {}
  // By ID: when the next read is `due`, the `pauses` before further ones, and what was `sent`.
  pending = new Map()

  constructor(socket, resource, id) {
    const [kind, route] = KINDS.get(resource)
    Object.assign(this, { socket, resource, id, kind, route })
  }

  notice(changes) {
    if (changes === this.seen) return
    for (const name of this.id ? [`${this.kind} ${this.id}`] : Object.keys(changes)) {
      if (!(name in changes) || changes[name] === this.seen[name]) continue
      const [kind, id] = name.split(' ')
      if (kind === this.kind) this.pending.set(id, { due: 0, pauses: [...REREAD_MS] })
    }
    this.seen = changes
  }

  /** Resolves to the records that the user may see, or to undefined if oned gave none. */
  async read(ids) {
    const { callApi } = this.socket.request
    const { status, data } = await (this.id ? callApi(`${this.route}/info/${this.id}`) : callApi('vmpool/infoset', { ids: ids.join(), extended: true }))
    if (status === 401) this.socket.conn.close()
    if (status >= 500) throw new Error(`HTTP status ${status}`)

    return status === 200 ? [(this.id ? data : data.VM_POOL)?.[this.resource] ?? []].flat() : undefined
  }

  async update(entries) {
    // If the read fails, this is when it is repeated.
    for (const [, entry] of entries) entry.due = performance.now() + RETRY_MS
    const records = await this.read(entries.map(([id]) => id))
    for (const [id, entry] of entries) {
      const record = records?.find(({ ID }) => String(ID) === id)
      if (record && entry.sent !== JSON.stringify(record)) {
        entry.sent = JSON.stringify(record)
        this.socket.emit('hooks', { data: { HOOK_MESSAGE: { HOOK_OBJECT: this.resource, RESOURCE_ID: id, [this.resource]: record } } })
      }
      const isHidden = records && !record
      if (entry.pauses.length && !isHidden) entry.due = performance.now() + entry.pauses.shift()
      else if (this.pending.get(id) === entry) this.pending.delete(id)
    }
  }
}

const dispatch = () => {
  const now = performance.now()
  for (const page of [...pages]) {
    if (reads >= MAX_READS) return
    const entries = page.isReading ? [] : [...page.pending].filter(([, { due }]) => due <= now)
    if (!entries.length) continue

    const finish = () => {
      page.isReading = false
      reads--
      dispatch()
    }
    pages.delete(page)
    pages.add(page)
    page.isReading = true
    reads++
    page.update(entries.sort(([, one], [, other]) => one.due - other.due).slice(0, MAX_IDS_PER_READ)).then(finish, finish)
  }
}

let latest = {}
const readChanges = async () => {
  const options = { agent: false, signal: AbortSignal.timeout(POLL_TIMEOUT_MS) }
  const response = await new Promise((resolve, reject) => http.get(process.env.FIREEDGE_CHANGES, options, resolve).on('error', reject))
  const body = await text(response)
  if (response.statusCode !== 200) throw new Error(`HTTP status ${response.statusCode} ${body.split('\n')[0].slice(0, 200)}`)
  if (body !== latest.body) latest = { body, changes: JSON.parse(body) }

  return latest.changes
}

let isPolling = false
let hasFailed = false
const poll = async () => {
  isPolling = pages.size > 0
  if (!isPolling) return
  try {
    const changes = await readChanges()
    for (const page of pages) page.notice(changes)
    if (hasFailed) log('live updates work again')
    hasFailed = false
  } catch ({ message }) {
    if (!hasFailed) log(`no live updates from the leader's API gate: ${message}`)
    hasFailed = true
  }
  dispatch()
  setTimeout(poll, POLL_MS)
}

const subscribe = (socket) => {
  const { resource, id, pool, zone } = socket.handshake.query
  const isList = resource === 'VM' && pool === 'true'
  const isObject = KINDS.has(resource) && /^\d{1,10}$/.test(id)
  if (Number(zone) > 0 || !(isList || isObject)) return socket.disconnect(true)

  const page = new Page(socket, resource, isList ? undefined : id)
  pages.add(page)
  socket.on('disconnect', () => pages.delete(page))
  if (!isPolling) current.run(undefined, poll)
}

/** Admits this site's pages with a session. FireEdge checks that before it calls oned, which may be down. */
const allowRequest = (request, done) => {
  const { origin, host } = request.headers
  if (origin && origin.split('://')[1] !== host) return done(null, false)

  request.callApi = bindSession(request)
  request.callApi('system/version').then(
    ({ status }) => done(null, status !== 401),
    () => done(null, false)
  )
}

wrapLibrary('socket.io', (library) =>
  Object.assign((options, ...rest) => {
    if (!options?.path?.endsWith('/hooks')) return library(options, ...rest)

    // A browser notices a dead load balancer after the sum of both times.
    const server = library({ ...options, allowRequest, pingInterval: 5000, pingTimeout: 10000 })
    server.on('connection', subscribe)
    // FireEdge's own handlers would pass on oned's events.
    server.use = server.on = () => server

    return server
  }, library)
)
