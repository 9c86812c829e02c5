// SPDX-License-Identifier: Apache-2.0
// Written by nebula.ha.fireedge: slows the guessing of a second factor's codes, and has the API gate record wrong ones.
//
// FireEdge checks a code only after the password, so nobody without it can use up an account's attempts.
'use strict'

const http = require('node:http')
const { current, log, wrapLibrary } = require('./common.js')

const FREE_ATTEMPTS = 5
const INTERVAL_MS = 5 * 60 * 1000
const TIMEOUT_MS = 5000

// When the attempts are all available again, by the account's secret. A right code returns none, or its user's logins would help a guesser.
const fullAt = new Map()

const record = () => {
  const user = current.getStore()?.request.body?.user
  // Without a name, a user who is logged in sets the second factor up.
  if (typeof user !== 'string') return

  const fail = (cause) => log(`cannot record a wrong code of a second factor: ${cause}`)
  const options = { method: 'POST', agent: false, signal: AbortSignal.timeout(TIMEOUT_MS) }
  http
    .request(new URL('wrong-code', process.env.FIREEDGE_CHANGES), options, (answer) => {
      if (answer.resume().statusCode !== 200) fail(`HTTP status ${answer.statusCode}`)
    })
    .on('error', ({ message }) => fail(message))
    .end(user)
}

const limit = (verify) => (options) => {
  const now = performance.now()
  for (const [secret, time] of fullAt) if (time <= now) fullAt.delete(secret)
  const time = fullAt.get(options.secret) ?? now
  if (time - now <= (FREE_ATTEMPTS - 1) * INTERVAL_MS) {
    if (verify(options)) return true
    fullAt.set(options.secret, time + INTERVAL_MS)
  }
  record()

  return false
}

wrapLibrary('speakeasy', (library) => ({
  ...library,
  totp: Object.assign((options) => library.totp(options), library.totp, { verify: limit(library.totp.verify) }),
}))
