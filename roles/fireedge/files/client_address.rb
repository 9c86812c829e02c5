# SPDX-License-Identifier: Apache-2.0
# Written by nebula.ha.fireedge: tells the API gate for which client FireEdge runs a command.

module NebulaClientAddress
  def initialize(*)
    super
    self['X-Forwarded-For'] = ENV.fetch('NEBULA_CLIENT_ADDRESS')
  end
end

# net/http is not required here, because the command has yet to select its gems.
module Net
  class HTTPGenericRequest
    prepend NebulaClientAddress
  end
end
