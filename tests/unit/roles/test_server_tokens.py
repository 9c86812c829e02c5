# SPDX-License-Identifier: Apache-2.0
"""The patch that checks server tokens inside the authentication driver."""

import base64
import subprocess

import pytest

from tests.unit.roles.simulated_hosts import ROOT

DRIVER = """
$LOADED_FEATURES << 'opennebula/server_cipher_auth.rb'
module OpenNebula
  class ServerCipherAuth
    def self.new_driver = new
    def authenticate(*given) = given.last == 'broken' ? raise('broken') : given == %w[account key valid] || 'expired'
  end
end
class AuthDriver
  ACTION, RESULT = { authN: 'AUTHENTICATE' }, { success: 'SUCCESS' }
  def initialize(enabled) = @authN_protocols = enabled.split(',')
  def authN(request, user, driver, account, password, secret) = print('script')
  def send_message(*words) = print(words.join(' '))
end
require 'nebula_server_tokens'
action = AuthDriver.new(ARGV.shift).method(:authN)
# ActionManager would group the arguments of any other signature.
raise 'wrong arity' unless action.arity == 6
action.call(7, 1, *ARGV)
"""


@pytest.mark.parametrize(
    ("enabled", "driver", "token", "output"),
    [
        ("ldap,server_cipher", "server_cipher", b"valid", "AUTHENTICATE SUCCESS 7 -"),
        ("ldap,server_cipher", "server_cipher", b"old", "script"),
        ("ldap,server_cipher", "server_cipher", b"broken", "script"),
        ("ldap,server_cipher", "ldap", b"valid", "script"),
        ("ldap", "server_cipher", b"valid", "script"),
    ],
)
def test_only_a_valid_server_token_skips_the_script(enabled, driver, token, output):
    command = ["ruby", "-I", ROOT / "roles/patches/files/lib/ruby", "-e", DRIVER, enabled, driver, "account", "key"]
    assert subprocess.check_output([*command, base64.b64encode(token)], text=True) == output
