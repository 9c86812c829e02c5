// SPDX-License-Identifier: Apache-2.0
'use strict'

const http = require('http')

const parse = (xml) =>
  xml.startsWith('<') ? [...xml.matchAll(/<(\w+)>(.*?)<\/\1>/g)].reduce(addElement, {}) : xml
const addElement = (found, [, tag, inner]) => ({ ...found, [tag]: tag in found ? [found[tag], parse(inner)].flat() : parse(inner) })

// As in FireEdge, a call never ends if its response is not XML-RPC.
exports.call = (session, method, id) =>
  new Promise((resolve, reject) => {
    const params = `<param><value><string>${session}</string></value></param><param><value><string>${/^[\d,]+$/.test(id) ? id : 0}</string></value></param>`
    const call = http.request(process.env.ONE_XMLRPC, { method: 'POST', headers: { 'Content-Type': 'text/xml' } }, (response) => {
      let body = ''
      response.on('data', (chunk) => (body += chunk))
      response.on('end', () => {
        const [, result] = /<string>(.*)<\/string>/.exec(body) ?? []
        if (result) resolve(parse(result.replaceAll('&lt;', '<').replaceAll('&gt;', '>')))
      })
    })
    call.on('error', reject).end(`<?xml version="1.0"?><methodCall><methodName>one.${method}</methodName><params>${params}</params></methodCall>`)
  })

global.onmessage = ({ data }) =>
  exports.call(...data).then(
    (value) => postMessage({ value }),
    ({ message }) => postMessage({ err: message })
  )
