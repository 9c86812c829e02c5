// SPDX-License-Identifier: Apache-2.0
// Written by nebula.ha.fireedge: appends the user's ID to the name of an uploaded file. The API gate lets no other user make an image of it.
'use strict'

const { renameSync } = require('node:fs')
const http = require('node:http')

const ROUTE = /^\/fireedge\/api\/image\/upload\b/i

const { emit } = http.Server.prototype
http.Server.prototype.emit = function (event, ...values) {
  const [request, response] = values
  if (event === 'request' && ROUTE.test(request.url)) {
    // Express puts its own `json` into the response's prototype.
    response.json = (body) => {
      const user = request.nebulaUserId
      const bind = (file) => {
        renameSync(file, `${file}.user-${user}`)

        return `${file}.user-${user}`
      }
      const isUploaded = response.statusCode === 200 && Array.isArray(body.data) && user !== undefined

      return Object.getPrototypeOf(response).json.call(response, isUploaded ? { ...body, data: body.data.map(bind) } : body)
    }
  }

  return emit.call(this, event, ...values)
}
