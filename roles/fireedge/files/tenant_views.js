// SPDX-License-Identifier: Apache-2.0
// Written by nebula.ha.fireedge: makes the tenants' views offer what tenants can do. The role's README gives the reasons.
//
// The views are adjusted in FireEdge's response, so their files stay as packaged and an update has nothing to undo.
'use strict'

const http = require('http')

// FireEdge's child processes must not load this file.
delete process.env.NODE_OPTIONS

const ROUTE = /^\/fireedge\/api\/sunstone\/views\/?(\?|$)/
const CONFIG_ROUTE = /^\/fireedge\/api\/system\/config\/?(\?|$)/
const OWNER_BACKUPS = process.env.FIREEDGE_OWNER_BACKUPS === 'true'
const IS_ENFORCED = process.env.FIREEDGE_ALLOW_LIST === 'enforce'
const ADMITTED = (process.env.FIREEDGE_ALLOW_LIST_EXTRA ?? '').split(',')

// A role's form sends no snapshot's name or ID, and reports success before oned refuses that.
const ROLE_SNAPSHOTS = ['create', 'revert', 'delete'].flatMap((verb) => [`snapshot-${verb}`, `disk-snapshot-${verb}`])

// The actions that oned refuses, by view and page.
const REFUSED_TO_GROUP_ADMINS = {
  VM: ['migrate', 'live-migrate', 'resched', 'unresched', 'recover', 'nic-update', 'pci-attach', 'pci-detach', 'create_app_dialog'],
  'SERVICE-TEMPLATE': ['create_app_dialog'],
  'MARKETPLACE-APP': ['create_dialog'],
  GROUP: ['create_dialog', 'edit_admins'],
}
const REFUSED_TO_USERS = { ...REFUSED_TO_GROUP_ADMINS, VROUTER: ['instantiate_dialog'], everywhere: ['chown'] }
const REFUSED = { groupadmin: REFUSED_TO_GROUP_ADMINS, user: REFUSED_TO_USERS, cloud: REFUSED_TO_USERS }

// The forms' fields that the allow-list refuses. The client disables a field for tenants if it finds it among oned's restricted attributes.
// It looks for all fields of the tab OS & CPU below OS.
const BANDWIDTHS = ['INBOUND', 'OUTBOUND'].flatMap((way) => ['AVG_BW', 'PEAK_BW', 'PEAK_KB'].map((limit) => `${way}_${limit}`))
const WIRING = ['MTU', 'VXLAN_MODE', 'VXLAN_TEP', 'VXLAN_MC']
const UNLISTED = {
  VM_RESTRICTED_ATTR: {
    'vm/OS/UUID': 'OS/UUID',
    'vm/OS/BOOTLOADER': 'OS/BOOTLOADER',
    'vm/GRAPHICS/COMMAND': 'GRAPHICS/COMMAND',
    'vm/RAW/DATA': 'OS/RAW.DATA',
  },
  IMAGE_RESTRICTED_ATTR: { 'image/MOUNT_POINT': 'MOUNT_POINT', 'image/MOUNT_TAG': 'MOUNT_TAG' },
  VNET_RESTRICTED_ATTR: Object.fromEntries([...BANDWIDTHS, ...WIRING].map((name) => [`network/${name}`, name])),
}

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

const disable = (page, names) => {
  for (const actions of listActions(page)) {
    for (const name of names) actions[name] &&= false
  }
}

const adjustViews = (views) => {
  for (const page of Object.values(views).flat()) {
    if (page?.resource_name === 'SERVICE') disable(page, ROLE_SNAPSHOTS)
  }
  for (const [view, refused] of Object.entries(REFUSED)) {
    if (!Array.isArray(views[view])) continue

    views[view] = views[view].filter((page) => page.resource_name !== 'KUBERNETES')
    for (const page of views[view]) {
      if (page.resource_name === 'VM') adjustVmPage(page)
      disable(page, [...(refused[page.resource_name] ?? []), ...(refused.everywhere ?? [])])
    }
  }
}

const disableUnlisted = (config) => {
  for (const [option, fields] of Object.entries(UNLISTED)) {
    const refused = Object.entries(fields).filter(([subject]) => !ADMITTED.includes(subject))
    config[option] = [config[option] ?? [], refused.map(([, field]) => field)].flat()
  }
}

const findAdjustment = (url) => {
  if (ROUTE.test(url)) return (data) => adjustViews(data.views ?? {})

  return IS_ENFORCED && CONFIG_ROUTE.test(url) ? disableUnlisted : undefined
}

const { emit } = http.Server.prototype
http.Server.prototype.emit = function (event, ...values) {
  const [request, response] = values
  const adjust = event === 'request' && findAdjustment(request.url)
  if (adjust) {
    // Express puts its own `json` into the response's prototype.
    response.json = (body) => {
      if (response.statusCode === 200 && body?.data && typeof body.data === 'object') adjust(body.data)

      return Object.getPrototypeOf(response).json.call(response, body)
    }
  }

  return emit.call(this, event, ...values)
}
