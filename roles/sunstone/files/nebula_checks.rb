# SPDX-License-Identifier: Apache-2.0
# Written by nebula.ha.sunstone: keeps the load balancers' health checks out of sunstone.log.
#
# The checks request the login page several times a second. Unlike forwarded requests, they have no X-Forwarded-For header.

module NebulaChecks
  private

  def log(env, *)
    super if env['HTTP_X_FORWARDED_FOR'] || env['HTTP_HOST'] != 'sunstone'
  end
end

# Sunstone logs its requests through this class.
Rack::CommonLogger.prepend(NebulaChecks)
