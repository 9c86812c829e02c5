// SPDX-License-Identifier: Apache-2.0
// A test double that uses its libraries as FireEdge 7.4.0 does. The libraries' doubles are in NODE_PATH.
'use strict'

const { createCipheriv } = require('crypto')
const { writeFileSync } = require('fs')
const http = require('http')
const { text } = require('stream/consumers')
const jwt = require('jwt-simple')
const Guacamole = require('opennebula-guacamole')
const speakeasy = require('speakeasy')
const Worker = require('tiny-worker')
const { call } = require('./index.worker.js')

const KEY = 'k'.repeat(32)
const hooks = require('socket.io')({ path: '/fireedge/websockets/hooks' })
const loggedOut = new Set()

const generateToken = (user) => {
  const cipher = createCipheriv('aes-256-cbc', KEY, KEY.slice(16))
  return cipher.update(`serveradmin:${user}`, 'ascii', 'base64') + cipher.final('base64')
}

http.ServerResponse.prototype.json = function (body) {
  this.end(JSON.stringify(body))
}

const logIn = async (request, response) => {
  const body = await text(request)
  request.body = body.startsWith('{') ? JSON.parse(body) : Object.fromEntries(new URLSearchParams(body))
  const { user, token, tfatoken } = request.body
  if (!(await call(`${user}:${token}`, 'user.info')).USER) return [401]
  if (tfatoken && !speakeasy.totp.verify({ secret: user, token: tfatoken })) return [401, { status: 'invalid_2fa' }]
  await call(`serveradmin:serveradmin:${generateToken('serveradmin')}`, 'user.info')
  const cookie = { token: jwt.encode({ iss: '2', aud: `serveradmin:${user}`, jti: generateToken(user) }, KEY) }
  response.setHeader('Set-Cookie', `FireedgeToken=${encodeURIComponent(JSON.stringify(cookie))}`)
  return [200]
}

const route = async (request, response) => {
  const [resource, ...rest] = request.url.toLowerCase().split('/').slice(3)
  if (rest[0] === 'logout') return loggedOut.add(request.headers.cookie) && [200]
  if (resource === 'auth') return logIn(request, response)
  if (!request.headers.cookie || loggedOut.has(request.headers.cookie)) return [401]
  const { aud, jti } = jwt.decode(JSON.parse(decodeURIComponent(request.headers.cookie.split('=')[1])).token, KEY)
  if (rest[0] === 'infoset') return [200, await call(`${aud}:${jti}`, 'vmpool.infoset', JSON.parse(await text(request)).ids)]
  if (rest[0] === 'upload') {
    const file = `${process.env.ONE_LOCATION}/${'a'.repeat(32)}`
    writeFileSync(file, await text(request))
    return [200, [file]]
  }
  if (resource === 'service') {
    await new Promise((resolve) => http.get(process.env.ONE_XMLRPC, { auth: `${aud}:${jti}` }, resolve))
    return [200]
  }
  if (rest[1] === 'guacamole') {
    Object.assign(request, { query: {}, params: { id: rest[0], type: rest[2] } })
    const { VM } = await call(`${aud}:${generateToken('serveradmin')}`, 'vm.info', rest[0])
    const drive = { 'enable-drive': 'true', 'create-drive-path': 'true' }
    const hostname = rest[2] === 'vnc' ? VM.HISTORY_RECORDS.HISTORY.HOSTNAME : VM.TEMPLATE.NIC.IP
    return [200, JSON.stringify({ hostname, port: VM.TEMPLATE.GRAPHICS.PORT, ...drive })]
  }
  const worker = new Worker(`${__dirname}/index.worker.js`)
  worker.postMessage([`${aud}:${jti}`, `${resource}.info`, rest[1]])
  const { data } = await new Promise((resolve) => (worker.onmessage = resolve))
  worker.terminate()
  return data.err ? [500] : [typeof data.value === 'string' ? 404 : 200, data.value]
}

const server = http.createServer(async (request, response) => {
  if (request.url.includes('/websockets/')) return hooks.serve(request, response)
  const [statusCode, data] = await route(request, response).catch(({ stack }) => [500, stack])
  Object.assign(response, { statusCode }).json({ data })
})
const processConnectionSettings = (settings, done) => done(settings.connection.rangeports && new Error('own tunnel'), settings)
new Guacamole({ server }, { port: process.env.GUACD_PORT }, {}, { processConnectionSettings })
server.listen(process.env.PORT, '127.0.0.1')
