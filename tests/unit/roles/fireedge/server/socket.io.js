// SPDX-License-Identifier: Apache-2.0
// A test double of socket.io 4.4, with only the polling transport.
'use strict'

const { EventEmitter } = require('events')

module.exports = ({ allowRequest }) => {
  const server = new EventEmitter()
  const sockets = []
  const open = (request, query) => {
    const events = new EventEmitter()
    const packets = []
    const close = () => packets.push('1') && events.emit('disconnect')
    const emit = (...values) => packets.push(`42${JSON.stringify(values)}`)
    return sockets.push({ request, packets, emit, handshake: { query }, on: events.on.bind(events), conn: { close }, disconnect: close }) - 1
  }
  server.serve = async (request, response) => {
    const query = Object.fromEntries(new URL(request.url, 'http://fireedge').searchParams)
    const socket = sockets[query.sid]
    if (!socket) return allowRequest(request, (_, ok) => (ok ? response.end(`0{"sid":"${open(request, query)}"}`) : response.writeHead(403).end()))
    if (request.method === 'POST') return server.emit('connection', socket) && response.end('ok')
    while (!socket.packets.length) await new Promise((resolve) => setTimeout(resolve, 20))
    response.end(socket.packets.shift())
  }
  return server
}
