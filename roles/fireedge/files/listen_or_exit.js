// SPDX-License-Identifier: Apache-2.0
// Written by nebula.ha.fireedge: FireEdge exits when it cannot open its port, so that systemd starts it again.
//
// FireEdge 7.4.0 only logs the error, for example when its address is not configured yet at boot, and the unit stays active.
'use strict'

const { Server } = require('node:net')

// FireEdge's child processes must not load this file.
delete process.env.NODE_OPTIONS

const { listen } = Server.prototype
Server.prototype.listen = function (...options) {
  Server.prototype.listen = listen
  this.prependListener('error', ({ message }) => {
    console.error(`${new Date().toISOString()} nebula.ha.fireedge: ${message}`)
    process.exit(1)
  })
  return this.listen(...options)
}
