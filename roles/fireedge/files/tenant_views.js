// SPDX-License-Identifier: Apache-2.0
// Written by nebula.ha.fireedge: makes the tenants' views offer what tenants can do. docs/web-interface.md gives the reasons.
//
// The views are adjusted in FireEdge's response, so their files stay as packaged and an update has nothing to undo.
'use strict'

const http = require('http')

// FireEdge's child processes must not load this file.
delete process.env.NODE_OPTIONS

const ROUTE = /^\/fireedge\/api\/sunstone\/views\/?(\?|$)/
const OWNER_BACKUPS = process.env.FIREEDGE_OWNER_BACKUPS === 'true'

// The actions that oned refuses, by view and page.
const REFUSED_TO_GROUP_ADMINS = {
  VM: ['migrate', 'live-migrate', 'resched', 'unresched', 'recover', 'nic-update', 'create_app_dialog'],
  'SERVICE-TEMPLATE': ['create_app_dialog'],
  'MARKETPLACE-APP': ['create_dialog'],
  // A role's form sends no snapshot's name or ID.
  SERVICE: ['create', 'revert', 'delete'].flatMap((verb) => [`snapshot-${verb}`, `disk-snapshot-${verb}`]),
  GROUP: ['create_dialog', 'edit_admins'],
}
const REFUSED_TO_USERS = { ...REFUSED_TO_GROUP_ADMINS, VROUTER: ['instantiate_dialog'], everywhere: ['chown'] }
const REFUSED = { groupadmin: REFUSED_TO_GROUP_ADMINS, user: REFUSED_TO_USERS, cloud: REFUSED_TO_USERS }

// 7.4.0's views groupadmin and cloud enable these actions on VMs under names that its client no longer knows.
const CURRENT_NAMES = {
  attach_disk: ['disk-attach-image', 'disk-attach-volatile'],
  'disk-attach': ['disk-attach-image', 'disk-attach-volatile'],
  resize_disk: ['disk-resize'],
  disk_saveas: ['disk-saveas'],
  snapshot_disk_create: ['disk-snapshot-create'],
  snapshot_disk_rename: ['disk-snapshot-rename'],
  snapshot_disk_revert: ['disk-snapshot-revert'],
  snapshot_disk_delete: ['disk-snapshot-delete'],
  attach_nic: ['nic-attach', 'nic-attach-alias'],
  detach_nic: ['nic-detach'],
  attach_secgroup: ['sg-attach'],
  detach_secgroup: ['sg-detach'],
  resize_capacity: ['resize'],
  sched_action_create: ['sched-add'],
  sched_action_update: ['sched-update'],
  sched_action_delete: ['sched-delete'],
}

// Returns the `actions` of a page, its tabs and their panels.
const listActions = (node) =>
  Object.entries(node).flatMap(([key, value]) => {
    if (!value || typeof value !== 'object') return []

    return key === 'actions' ? [value] : listActions(value)
  })

const adjustVmPage = (page) => {
  for (const actions of listActions(page)) {
    for (const [former, value] of Object.entries(actions)) {
      for (const name of CURRENT_NAMES[former] ?? []) actions[name] ??= value?.enabled ?? value
    }
  }
  if (!page.actions?.backup) return

  Object.assign(page.actions, { backup: OWNER_BACKUPS, restore: OWNER_BACKUPS })
  const tab = page['info-tabs']?.backup
  if (tab) tab.actions = { 'backup-configure': OWNER_BACKUPS, ...tab.actions }
}

const adjustViews = (views) => {
  for (const [view, refused] of Object.entries(REFUSED)) {
    if (!Array.isArray(views[view])) continue

    views[view] = views[view].filter((page) => page.resource_name !== 'KUBERNETES')
    for (const page of views[view]) {
      if (page.resource_name === 'VM') adjustVmPage(page)
      const names = [...(refused[page.resource_name] ?? []), ...(refused.everywhere ?? [])]
      for (const actions of listActions(page)) {
        for (const name of names) actions[name] &&= false
      }
    }
  }
}

const { emit } = http.Server.prototype
http.Server.prototype.emit = function (event, ...values) {
  const [request, response] = values
  if (event === 'request' && ROUTE.test(request.url)) {
    // Express puts its own `json` into the response's prototype.
    response.json = (body) => {
      adjustViews(body?.data?.views ?? {})

      return Object.getPrototypeOf(response).json.call(response, body)
    }
  }

  return emit.call(this, event, ...values)
}
