// SPDX-License-Identifier: Apache-2.0
// Written by nebula.ha.fireedge: shows a VM's log only to users who may see the VM (docs/upstream.md, defect 40).
//
// Before FireEdge gets a request for a log, it is asked for the VM's record with the same credentials, which oned authorizes.
'use strict'

const http = require('http')
const { readVm } = require('./common.js')

// Express ignores the case, decodes the ID, and can take a backslash for a slash.
const LOG = /[\\/]vm[\\/]+([^\\/]*)[\\/]+logs/i

const refuse = (response, status) => {
  response.writeHead(status, { 'Content-Type': 'application/json' })
  response.end(JSON.stringify({ id: status, message: http.STATUS_CODES[status] }))
}

// Resolves to 200 if the user may see the VM, and otherwise to the status of the refusal.
const authorize = async (request, id) => {
  const { status, vm } = await readVm(request, id)
  if (status === 401) return 401

  return String(vm?.ID) === id ? 200 : 403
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
