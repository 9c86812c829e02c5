// SPDX-License-Identifier: Apache-2.0
// Written by nebula.ha.fireedge: refuses uploads that would fill the disk, and deletes those that fail.
//
// FireEdge 7.4.0 can limit only the size of each file, and keeps the file of an aborted upload open.
'use strict'

const { AsyncLocalStorage } = require('node:async_hooks')
const fs = require('node:fs')
const http = require('node:http')
const path = require('node:path')

// FireEdge's child processes must not load this file.
delete process.env.NODE_OPTIONS

const DIRECTORY = process.env.FIREEDGE_UPLOADS
const POLL_MS = 100
// The reserve is that of the datastore guard's workspace.py, and REFUSED_PATH that of its policy.py.
const MAX_RESERVE = 10 * 2 ** 30
const REFUSED_PATH = '/upload-refused/not-enough-free-space'
const MESSAGE = 'Not enough free space for this upload. Try again later, or ask your administrator for more space.'

const uploads = new Set()
const current = new AsyncLocalStorage()

const measureSpare = () => {
  try {
    const { blocks, bfree, bavail, bsize } = fs.statfsSync(DIRECTORY)
    const tenth = ((blocks - bfree + bavail) * bsize) / 10
    const isSystemDisk = fs.statSync(DIRECTORY).dev === fs.statSync('/var/lib').dev

    return bavail * bsize - (isSystemDisk ? tenth : Math.min(tenth, MAX_RESERVE))
  } catch {
    // FireEdge itself reports an unusable directory.
    return Infinity
  }
}

// The bytes that the running uploads have yet to write.
const countPromised = () =>
  [...uploads].reduce((sum, { size, files }) => sum + Math.max(files.reduce((rest, file) => rest - file.bytesWritten, size), 0), 0)

// For any HTTP error, FireEdge's page shows only "Error Upload". It does show why oned refuses an image, so a browser gets a path that
// the datastore guard refuses with the reason.
const refuse = (request, response) => {
  console.error(`${new Date().toISOString()} nebula.ha.fireedge: refused an upload, because ${DIRECTORY} has too little free space`)
  const isPage = 'sec-fetch-site' in request.headers && /\/image\/upload\b/.test(request.url)
  request.unpipe().resume()
  response.writeHead(isPage ? 200 : 507, { 'Content-Type': 'application/json' })
  response.end(JSON.stringify({ id: 507, message: MESSAGE, data: isPage ? [REFUSED_PATH] : MESSAGE }))
}

const discard = (file) => {
  const remove = () => fs.unlink(file.path, () => {})
  if (file.closed) remove()
  // Without its listeners, multer does not answer the request a second time.
  else file.removeAllListeners('error').on('error', () => {}).once('close', remove).destroy()
}

const supervise = (upload, request, response) => {
  // Other programs also use the disk, and a chunked request declares no size.
  const timer = setInterval(() => {
    if (response.headersSent || request.complete || measureSpare() >= 0) return
    finish(true)
    refuse(request, response)
  }, POLL_MS)
  const finish = (failed) => {
    if (!uploads.delete(upload)) return
    clearInterval(timer)
    upload.failed = failed
    if (failed) upload.files.forEach(discard)
  }
  uploads.add(upload)
  response.once('close', () => finish(!response.writableEnded || response.statusCode >= 400))
  // The request's events come from the socket, which is outside the upload's context.
  const emitEvent = request.emit.bind(request)
  request.emit = (...values) => current.run(upload, emitEvent, ...values)
}

const { createWriteStream } = fs
fs.createWriteStream = (name, ...options) => {
  const file = createWriteStream(name, ...options)
  const upload = current.getStore()
  if (upload && path.dirname(String(name)) === DIRECTORY) {
    upload.files.push(file)
    if (upload.failed) discard(file)
  }

  return file
}

const { emit } = http.Server.prototype
http.Server.prototype.emit = function (event, ...values) {
  const [request, response] = values
  if (event !== 'request' || !/^multipart\//i.test(request.headers['content-type'] ?? '')) return emit.call(this, event, ...values)

  const upload = { size: Number(request.headers['content-length'] ?? 0), files: [], failed: false }
  if (upload.size + countPromised() > measureSpare()) {
    refuse(request, response)

    return true
  }
  supervise(upload, request, response)

  return current.run(upload, () => emit.call(this, event, ...values))
}
