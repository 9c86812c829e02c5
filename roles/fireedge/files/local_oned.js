// SPDX-License-Identifier: Apache-2.0
// Written by nebula.ha.fireedge: keeps FireEdge's API calls on this host's loopback proxy.
//
// At the first login FireEdge stores each zone's ENDPOINT in global.zones, and then prefers it to one_xmlrpc (7.4.0, setZones in
// src/fireedge/src/server/routes/api/auth/utils.js). That endpoint is the virtual IP, whose CA Node.js does not trust, so every later
// request would fail. This file is therefore loaded with every release, whichever workarounds are switched off.
'use strict'

// FireEdge's child processes must not load this file.
delete process.env.NODE_OPTIONS

const useProxy = (zone) => (String(zone?.id) === '0' ? { ...zone, rpc: process.env.ONE_XMLRPC } : zone)

let zones
Object.defineProperty(global, 'zones', {
  get: () => zones,
  set: (value) => {
    zones = Array.isArray(value) ? value.map(useProxy) : value
  },
})
