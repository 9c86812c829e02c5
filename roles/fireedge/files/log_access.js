// SPDX-License-Identifier: Apache-2.0
// Written by nebula.ha.fireedge: shows a VM's log only to users who may see the VM (docs/upstream.md, defect 40).
//
// Before FireEdge gets a request for a log, it is asked for the VM's record with the same credentials, which oned authorizes.
'use strict'

const http = require('http')

// FireEdge's child processes must not load this file.
delete process.env.NODE_OPTIONS

// Express ignores the case, decodes the ID, and can take a backslash for a slash.
const LOG = /[\\/]vm[\\/]+([^\\/]*)[\\/]+logs/i
const TIMEOUT_MS = 30000

const refuse = (response, status) => {
  response.writeHead(status, { 'Content-Type': 'application/json' })
  response.end(JSON.stringify({ id: status, message: http.STATUS_CODES[status] }))
}

// Resolves to 200 if the user may see the VM, and otherwise to the status of the refusal.
const authorize = async ({ socket, headers }, id) => {
  const answer = await new Promise((resolve, reject) => {
    const options = {
      host: socket.localAddress,
      port: socket.localPort,
      path: `/fireedge/api/vm/info/${id}`,
      headers: Object.fromEntries(Object.entries(headers).filter(([name]) => ['authorization', 'cookie'].includes(name))),
      agent: false,
      signal: AbortSignal.timeout(TIMEOUT_MS),
    }
    http.get(options, resolve).on('error', reject)
  })
  let body = ''
  for await (const chunk of answer.setEncoding('utf8')) body += chunk
  if (answer.statusCode === 401) return 401

  return answer.statusCode === 200 && String(JSON.parse(body).data?.VM?.ID) === id ? 200 : 403
}

const { emit } = http.Server.prototype
http.Server.prototype.emit = function (event, ...values) {
  const [request, response] = values
  const id = event === 'request' ? LOG.exec(request.url.split('?')[0])?.[1] : undefined
  if (id === undefined) return emit.call(this, event, ...values)

  const outcome = /^\d+$/.test(id) ? authorize(request, id).catch(() => 503) : Promise.resolve(400)
  outcome.then((status) => (status === 200 ? emit.call(this, event, ...values) : refuse(response, status)))

  return true
}
