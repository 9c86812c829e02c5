# SPDX-License-Identifier: Apache-2.0
# Written by nebula.ha.sunstone: lets consoles open on a web host that has taken over a session.
#
# Sunstone initializes the console pages' settings only when the main page is loaded, and returns 500 for them until then.

before %r{/(?:vnc|spice)} do
  build_conf_locals if authorized? && $conf[:locals].nil?
end
