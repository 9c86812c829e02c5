// SPDX-License-Identifier: Apache-2.0
'use strict'

const net = require('net')

module.exports = class {
  constructor({ server }, guacd, _options, callbacks) {
    Object.assign(this, { guacd, callbacks })
    server.on('upgrade', (upgradeReq, socket) => {
      socket.resume().on('end', () => socket.end()).write('HTTP/1.1 101 Switching Protocols\r\n\r\n')
      this.newConnection({ upgradeReq, close: () => socket.end() })
    })
  }

  newConnection({ upgradeReq, close }) {
    const { token, rangeports } = Object.fromEntries(new URL(upgradeReq.url, 'http://fireedge').searchParams)
    this.callbacks.processConnectionSettings({ connection: { ...JSON.parse(token), rangeports } }, (error, settings) => {
      if (error) return close()
      const guacd = net.connect(this.guacd.port, '127.0.0.1').on('error', close)
      guacd.once('data', (request) => {
        const names = String(request).match(/(?<=,\d+\.)[^,;]+/g)
        const words = ['connect', ...names.map((name) => String(settings.connection[name] ?? ''))]
        guacd.write(`${words.map((word) => `${word.length}.${word}`)};`)
      })
    })
  }
}
