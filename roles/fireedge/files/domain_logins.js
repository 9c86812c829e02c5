// SPDX-License-Identifier: Apache-2.0
// Written by nebula.ha.fireedge: lets a user of Active Directory log in as name@domain.
//
// oned selects the account by the typed name, and no driver can select another (7.4.0, UserPool::authenticate). So a login that fails as
// name@domain is repeated as name. The domain goes in front of the password, where the login guard checks it. No local account has that password.
'use strict'

const http = require('node:http')
const { buffer } = require('node:stream/consumers')
const { relay } = require('./common.js')

const LOGIN = /^\/fireedge\/api\/auth\/?(\?|$)/
const MAX_BYTES = 8192
// Marks this file's own requests. A client that sets it only loses the second attempt.
const AS_TYPED = 'x-nebula-as-typed'

const isLogin = ({ method, url, headers }) =>
  method === 'POST' && LOGIN.test(url) && !headers[AS_TYPED] && Number(headers['content-length']) <= MAX_BYTES

/** Returns the body of the second attempt, if there is one. */
const moveDomain = (body) => {
  let fields
  try {
    fields = JSON.parse(body)
  } catch {
    return undefined
  }
  const [, user, domain] = /^([^\s@:]+)@([a-z0-9.-]+)$/.exec(String(fields?.user).trim().toLowerCase()) ?? []

  return user && fields.token && JSON.stringify({ ...fields, user, token: `nebula-ha-domain/${domain}/${fields.token}` })
}

const send = (request, body) => {
  const headers = { ...request.headers, [AS_TYPED]: 'yes', 'content-length': Buffer.byteLength(body), connection: 'close' }

  return relay(request, { method: request.method, path: request.url, headers }, body)
}

const logIn = async (request, response) => {
  const body = await buffer(request)
  let answer = await send(request, body)
  let content = await buffer(answer)
  // A wrong second factor also gives 401, but then the account with the typed name has accepted the password.
  const second = answer.statusCode === 401 && !content.includes('invalid_2fa') && moveDomain(body)
  if (second) {
    answer = await send(request, second)
    content = await buffer(answer)
  }
  response.writeHead(answer.statusCode, answer.rawHeaders).end(content)
}

const { emit } = http.Server.prototype
http.Server.prototype.emit = function (event, ...values) {
  const [request, response] = values
  if (event !== 'request' || !isLogin(request)) return emit.call(this, event, ...values)
  logIn(request, response).catch(() => response.destroy())

  return true
}
