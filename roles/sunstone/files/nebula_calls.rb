# SPDX-License-Identifier: Apache-2.0
# Written by nebula.ha.sunstone: tells the API gate for whom Sunstone calls oned and OneFlow.
#
# Every API client counts as one with typed credentials, which the gate never admits as a server account, unless Sunstone generated its
# token. Sunstone calls OneFlow only with such tokens. A VM that the gate shows to a viewer gives no access to its log.

require 'net/http'
require 'resolv'

# Rack middleware that holds the client's address while its request is served.
class NebulaCalls
  TYPED = 'X-Nebula-Typed'.freeze

  def initialize(app)
    @app = app
  end

  def call(env)
    peer, forwarded = env.values_at('REMOTE_ADDR', 'HTTP_X_FORWARDED_FOR')
    is_forwarded = $conf[:nebula_balancers].to_s.split(',').include?(peer) && Resolv::AddressRegex.match?(forwarded)
    Thread.current[:nebula_address] = is_forwarded ? forwarded : peer
    @app.call(env)
  ensure
    Thread.current[:nebula_address] = nil
  end

  module Address
    # HTTPS leads to a public API or to a third party, never to the gate's port for services.
    def request(call, *)
      call['X-Forwarded-For'] = Thread.current[:nebula_address] unless use_ssl?
      super
    end
  end

  module Typed
    # Any other endpoint would bypass the gate.
    def initialize(secret = nil, _endpoint = nil, options = {})
      super(secret, $conf[:one_xmlrpc], options)
      @server.http_header_extra = @server.http_header_extra.to_h.merge(TYPED => '1')
    end
  end

  module Generated
    def client(*)
      super.tap { |client| client.instance_variable_get(:@server).http_header_extra.delete(TYPED) }
    end
  end

  module Logs
    def get_vm_log(id)
      vm = retrieve_resource('vm', id)
      OpenNebula.is_error?(vm) || vm['NEBULA_HA_REDACTED'] ? [404, nil] : super
    end
  end
end

Net::HTTP.prepend(NebulaCalls::Address)
OpenNebula::Client.prepend(NebulaCalls::Typed)
CloudAuth.prepend(NebulaCalls::Generated)
SunstoneServer.prepend(NebulaCalls::Logs)
Sinatra::Application.use(NebulaCalls)
