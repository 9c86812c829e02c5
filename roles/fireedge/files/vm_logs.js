// SPDX-License-Identifier: Apache-2.0
// Written by nebula.ha.fireedge: makes FireEdge read VM logs from the directory where the vm_logs role merges them.
'use strict'

// FireEdge's child processes must not load this file.
delete process.env.NODE_OPTIONS
// FireEdge adds all other paths.
global.paths = { LOG_LOCATION: '/var/log/one/vms' }
