// SPDX-License-Identifier: Apache-2.0
module.exports = function () {
  throw new Error('This would start a process.')
}
