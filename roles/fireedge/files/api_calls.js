// SPDX-License-Identifier: Apache-2.0
// Written by nebula.ha.fireedge: tells the API gate for whom FireEdge calls, and keeps server tokens out of cookies.
//
// Every call counts as made with typed credentials, which the gate never admits as a server account. The only exceptions are a session from
// a cookie that FireEdge verified, and a token that it generated, each during the same request. No route or release is named, so one that
// this file does not understand gets fewer rights, not more.
'use strict'

const crypto = require('node:crypto')
const { ClientRequest } = require('node:http')
const { bindEvents, current, deriveKey, seal, unseal, wrapLibrary } = require('./common.js')

const FIRST_PARAMETER = /^<\?xml[^>]*><methodCall><methodName>[\w.]+<\/methodName><params><param><value><string>([^<&]*)<\/string>/

// A cookie's `aud` is the account, and its `jti` the server token. Cookies from before the token was sealed stay valid until they expire.
wrapLibrary('jwt-simple', (jwt) => ({
  ...jwt,
  encode: ({ jti, ...claims }, ...rest) => jwt.encode({ ...claims, sealed: seal(deriveKey('cookies'), { jti }).toString('base64') }, ...rest),
  decode: (token, key) => {
    const { sealed = '', ...claims } = jwt.decode(token, key)
    Object.assign(claims, unseal(deriveKey('cookies'), Buffer.from(sealed, 'base64')))
    const context = current.getStore()
    if (context && claims.jti) {
      context.sessions.push(`${claims.aud}:${claims.jti}`)
      // For upload_owners.js.
      context.request.nebulaUserId = claims.iss
    }

    return claims
  },
}))

// FireEdge generates a server token by encrypting to Base64.
const { createCipheriv } = crypto
crypto.createCipheriv = (...options) => {
  const cipher = createCipheriv(...options)
  let token = ''
  for (const name of ['update', 'final']) {
    const method = cipher[name].bind(cipher)
    cipher[name] = (...values) => {
      const part = method(...values)
      if (values.at(-1) === 'base64') token += part
      if (name === 'final' && token) current.getStore()?.tokens.push(token)

      return part
    }
  }

  return cipher
}

const findSession = (call, body) => {
  const [, basic] = /^Basic (.+)$/.exec(call.getHeader('authorization')) ?? []

  return basic ? Buffer.from(basic, 'base64').toString() : FIRST_PARAMETER.exec(body)?.[1]
}

const label = (call, body) => {
  const context = current.getStore()
  const session = findSession(call, body)
  const isOwn = context?.sessions.includes(session) || context?.tokens.includes(session?.split(':')[2])
  if (!isOwn) call.setHeader('X-Nebula-Typed', '1')
  if (context?.address) call.setHeader('X-Forwarded-For', context.address)
}

const supervise = (call) => {
  const context = current.getStore()
  const isRpc = call.getHeader('content-type') === 'text/xml'
  // The proxy can close an idle connection just as it is reused, and no call is sent twice.
  if (isRpc) {
    call.setHeader('Connection', 'close')
    call.shouldKeepAlive = false
  }
  const emit = call.emit.bind(call)
  call.emit = (event, ...values) => {
    if (event !== 'response') return emit(event, ...values)

    const [response] = values
    bindEvents(response, context)
    response.once('close', () => context?.onCallClosed?.())
    if (!isRpc || response.statusCode === 200) return emit(event, response)

    // After a proxy's error page, FireEdge 7.4.0 would never answer the browser.
    response.resume()

    return emit('error', new Error(`The API returned HTTP status ${response.statusCode}.`))
  }
  bindEvents(call, context)
}

for (const name of ['write', 'end', 'flushHeaders']) {
  const method = ClientRequest.prototype[name]
  ClientRequest.prototype[name] = function (...values) {
    if (!this.headersSent) {
      // HTTPS leads to a public API or to a third party, never to the gate's port for services.
      if (this.protocol === 'http:') label(this, values[0])
      supervise(this)
    }

    return method.apply(this, values)
  }
}
