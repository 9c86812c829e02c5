// SPDX-License-Identifier: Apache-2.0
'use strict'

exports.totp = Object.assign(({ secret }) => `code of ${secret}`, { verify: (options) => options.token === exports.totp(options) })
