# SPDX-License-Identifier: Apache-2.0
"""The role's Ruby files for Sunstone: API calls, request logging, and free space during uploads."""

from __future__ import annotations

import subprocess
from pathlib import Path

ROLES = Path(__file__).resolve().parents[3] / "roles"
CHECKS = ROLES / "sunstone/files/nebula_checks.rb"
LOGGING_SCRIPT = """
require 'rack'
load ARGV[0]
log = []
log.define_singleton_method(:write) { |line| push(line) }
served = Rack::CommonLogger.new(->(_env) { [200, {}, ['page']] }, log)
[{ 'HTTP_HOST' => 'sunstone' }, { 'HTTP_HOST' => 'sunstone', 'HTTP_X_FORWARDED_FOR' => '192.0.2.7' },
 { 'HTTP_HOST' => '192.0.2.11:9869', 'REMOTE_ADDR' => '192.0.2.8' }].each do |env|
  served.call(Rack::MockRequest.env_for('/').merge(env)).last.close
end
puts log
"""

# Two uploads of 8 GiB in alternating chunks, on a disk with 12 GiB. No data is written; a chunk counts as 1 GiB.
UPLOAD_SCRIPT = """
%w[post before helpers].each { |name| define_method(name) { |*| } }
load ARGV[0]
NebulaUpload.attr_reader :data
gib = 2**30
piece = Struct.new(:size) { def readpartial(*) = raise(EOFError) }.new(gib)
written = { 'one' => 0, 'two' => 0 }
NebulaUpload.define_singleton_method(:usage) { [written.values.sum * gib, (12 - written.values.sum) * gib] }
free = (0...8).to_a.product(written.keys).map do |number, user|
  upload = NebulaUpload.new(user, 'disk')
  upload.add(piece, number * gib, 8 * gib)
  written[user] = File.exist?(upload.data) ? written[user] + 1 : 0
  NebulaUpload.usage.last / gib
end
puts free.min, written
"""

# Sunstone 6.10 keeps an XML-RPC client in `@server`. The API's response is the two headers that it received.
CALLS_SCRIPT = r"""
require 'net/http'
require 'rack'
API = TCPServer.new('127.0.0.1', 0)
Thread.new do
  while (peer = API.accept)
    peer.write("HTTP/1.0 200 OK\r\n\r\n", peer.gets("\r\n\r\n").scan(/^X-.*(?=\r)/).sort.join(', '))
    peer.close
  end
end
module OpenNebula
  class Client
    def initialize(_secret, endpoint, *) = @server = Struct.new(:http_header_extra, :port).new({}, endpoint)
    def call = Net::HTTP.new('127.0.0.1', @server.port, nil).get('/', @server.http_header_extra).body
  end
end
CloudAuth = Class.new { def client(user) = OpenNebula::Client.new(user, 'another endpoint') }
class SunstoneServer
  def get_vm_log(_id) = [200, 'log']
  private def retrieve_resource(_kind, id) = [{}, { 'NEBULA_HA_REDACTED' => 'YES' }, :error][id]
end
def OpenNebula.is_error?(value) = value == :error
module Sinatra
  Application = Rack::Builder.new
end
$conf = { one_xmlrpc: API.addr[1], nebula_balancers: '192.0.2.1,192.0.2.2' }
load ARGV[0]
"""
HEADERS_SCRIPT = """
Sinatra::Application.run(->(env) { env['client'].call })
own, typed = CloudAuth.new.client('alice'), OpenNebula::Client.new('alice:password')
[[typed, '192.0.2.2', '192.0.2.7'], [own, '192.0.2.2', '192.0.2.8'], [own, '192.0.2.9', '192.0.2.7'],
 [own, '192.0.2.1', 'text'], [own, '192.0.2.2', nil]].each do |values|
  puts Sinatra::Application.call(%w[client REMOTE_ADDR HTTP_X_FORWARDED_FOR].zip(values).to_h)
end
puts typed.call
"""


def test_calls_name_the_client_and_whether_it_typed_the_credentials() -> None:
    command = ["ruby", "-e", CALLS_SCRIPT + HEADERS_SCRIPT, str(ROLES / "sunstone/files/nebula_calls.rb")]
    assert subprocess.check_output(command, text=True).splitlines() == [
        "X-Forwarded-For: 192.0.2.7, X-Nebula-Typed: 1",
        *(f"X-Forwarded-For: 192.0.2.{number}" for number in (8, 9, 1, 2)),
        "X-Nebula-Typed: 1",
    ]


def test_viewer_gets_no_vm_log() -> None:
    script = CALLS_SCRIPT + "puts (0..2).map { |id| SunstoneServer.new.get_vm_log(id).first }"
    command = ["ruby", "-e", script, str(ROLES / "sunstone/files/nebula_calls.rb")]
    assert subprocess.check_output(command, text=True).split() == ["200", "404", "404"]


def test_concurrent_uploads_leave_space_for_the_database(tmp_path: Path) -> None:
    """Of two concurrent uploads that do not both fit on the disk, one completes."""
    command = ["ruby", "-e", UPLOAD_SCRIPT, str(ROLES / "sunstone/files/nebula_uploads.rb")]
    done = subprocess.run(
        command, env={"PATH": "/usr/bin:/bin", "TMPDIR": str(tmp_path)}, capture_output=True, text=True, check=False
    )
    assert (done.returncode, done.stdout) == (0, '2\n{"one"=>0, "two"=>8}\n'), done.stderr


def test_health_checks_are_not_logged_but_user_requests_are() -> None:
    assert "uri / ver HTTP/1.1 hdr Host sunstone" in (ROLES / "balancer/templates/web/sunstone.cfg.j2").read_text()
    done = subprocess.run(["ruby", "-e", LOGGING_SCRIPT, str(CHECKS)], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    assert [line.split()[0] for line in done.stdout.splitlines()] == ["192.0.2.7", "192.0.2.8"]
