// SPDX-License-Identifier: Apache-2.0
// Written by nebula.ha.fireedge: runs FireEdge's API calls in two lasting threads (docs/upstream.md, fireedge_workers).
//
// FireEdge 7.4.0 starts a Node.js process for each call. The calls stay out of the main thread, where parsing a large pool would make the
// load balancers' checks fail. Each call has a number that is never reused, and only the first reply with that number counts.
'use strict'

const { AsyncResource } = require('node:async_hooks')
const { Worker, isMainThread, parentPort, workerData } = require('node:worker_threads')
const { current, log, wrapLibrary } = require('./common.js')
require('./api_calls.js')

const MAX_THREADS = 2
// Further calls wait, which bounds the memory for responses.
const MAX_CALLS_PER_THREAD = 16
const MAX_DOCUMENTS = 256
const FAILED = JSON.stringify({ data: { err: 'The call ended without a result.' } })

const threads = new Set()
const waiting = []
let lastId = 0

const startThread = (script) => {
  // With options of its own, a thread does not inherit the preloads.
  const worker = new Worker(__filename, { workerData: script, execArgv: [], env: { ...process.env } })
  const thread = { worker, calls: new Map() }
  const finish = ({ id, reply }) => {
    const deliver = thread.calls.get(id)
    if (thread.calls.delete(id)) setImmediate(deliver, reply)
    dispatch()
  }
  worker.on('message', finish)
  worker.on('error', (error) => log(`a worker failed: ${error?.message}`))
  // oned may have applied these calls, so they are not repeated.
  worker.on('exit', () => {
    threads.delete(thread)
    for (const id of thread.calls.keys()) finish({ id, reply: FAILED })
  })
  threads.add(thread)

  return thread
}

const dispatch = () => {
  while (waiting.length) {
    let [thread] = [...threads].sort((one, other) => one.calls.size - other.calls.size)
    if (thread?.calls.size !== 0 && threads.size < MAX_THREADS) thread = startThread(waiting[0].script)
    if (thread.calls.size >= MAX_CALLS_PER_THREAD) return

    const { message, deliver, context: { response, address, sessions = [], tokens = [] } = {} } = waiting.shift()
    if (response?.destroyed) continue

    thread.calls.set(++lastId, deliver)
    thread.worker.postMessage({ id: lastId, message, address, sessions, tokens })
  }
}

/** Replaces the class of the library tiny-worker. */
const poolWorkers = (TinyWorker) =>
  function (script, ...rest) {
    if (!String(script).endsWith('/index.worker.js')) return new TinyWorker(script, ...rest)

    this.terminate = () => {}
    this.postMessage = (data) => {
      const deliver = AsyncResource.bind((reply) => this.onmessage(JSON.parse(reply)))
      waiting.push({ script, message: JSON.stringify({ data }), deliver, context: current.getStore() })
      dispatch()
    }
  }

const serveCalls = () => {
  global.onmessage = undefined
  global.postMessage = (data) => parentPort.postMessage({ id: current.getStore().id, reply: JSON.stringify({ data }) })
  require(workerData)
  parentPort.on('message', ({ message, ...context }) => {
    const fail = () => parentPort.postMessage({ id: context.id, reply: FAILED })
    try {
      // FireEdge's script does not reply if oned's response is incomplete.
      current.run({ ...context, onCallClosed: () => setImmediate(fail) }, global.onmessage, JSON.parse(message))
    } catch {
      fail()
    }
  })
}

// FireEdge parses its configuration twice for each call. It still reads the files, so a change applies at once.
const documents = new Map()
wrapLibrary('yaml', (yaml) => ({
  ...yaml,
  parse: (text, ...options) => {
    if (options.length) return yaml.parse(text, ...options)
    if (documents.size > MAX_DOCUMENTS) documents.clear()
    if (!documents.has(text)) documents.set(text, yaml.parse(text))

    return structuredClone(documents.get(text))
  },
}))

if (isMainThread) wrapLibrary('tiny-worker', poolWorkers)
else serveCalls()
