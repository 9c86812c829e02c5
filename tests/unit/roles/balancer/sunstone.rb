# SPDX-License-Identifier: Apache-2.0
# A Sunstone test double. It defines Sunstone's filter, loads the role's files as :routes: does, and then defines Sunstone's own routes
# for the same paths, which store upload chunks as the real ones do. Usage: sunstone.rb ADDRESS PORT FILE...

require 'sinatra'
require 'json'
require 'tmpdir'

set :bind, ARGV[0]
set :port, ARGV[1]
set :environment, :production
set :lock, false

$conf = {}

# The parts of OpenNebula's Ruby API that the routes use.
module OpenNebula
  class Error < Struct.new(:message, :errno)
    ENO_EXISTS = 0x0400
    EXML_RPC_CALL = 0xF002

    def to_json(*)
      { :error => { :message => message } }.to_json
    end
  end

  class Client; end

  class Image
    def self.build_xml; end
  end

  def self.is_error?(value)
    value.is_a?(Error)
  end
end

class CloudAuth; end

# A zone that reports its Raft term to authorized clients only.
class Zone
  attr_accessor :term

  def client(user, _endpoint)
    Struct.new(:zone, :user) do
      def call(_method)
        user ? OpenNebula::Error.new('Not authorized') : "<RAFT><TERM>#{zone.term}</TERM></RAFT>"
      end
    end.new(self, user)
  end
end
$cloud_auth = Zone.new
$cloud_auth.term = 7

module OpenNebulaJSON
  # An image whose name selects the outcome. The leader of term 7 fails while it copies the image named "lost".
  class ImageJSON
    attr_reader :id, :state_str

    def initialize(_xml, client)
      @zone = client.zone
      @id = 12
      @state_str = 'LOCKED'
    end

    def create(template)
      @image = JSON.parse(template)['image']
      @fate = @image['NAME']
      @fate = 'good' if @fate == 'lost' && @zone.term != 7
      OpenNebula::Error.new('[one.image.allocate] NAME is already taken', 0x4000) if @fate == 'taken'
    end

    def info
      unanswered, @answered = !@answered, true
      return unanswered ? OpenNebula::Error.new('HTTP-Error: 503', 0xF002) : gone if %w[lost deleted].include?(@fate)

      @state_str = @fate == 'bad' ? 'ERROR' : 'READY' unless unanswered
      nil
    end

    def [](_path)
      'no room'
    end

    def to_json(*)
      path = @image['PATH']
      { 'IMAGE' => { 'STATE' => '1', 'SIZE' => File.size(path), 'SHA256' => Digest::SHA256.file(path).hexdigest } }.to_json
    end

    private

    def gone
      @zone.term += 1 if @fate == 'lost'
      OpenNebula::Error.new("[one.image.info] Error getting image [#{@id}].", 0x0400)
    end
  end
end

# Sunstone's own upload accepts whatever file is at the given path.
class SunstoneServer
  def upload(_template, path)
    [201, { 'IMAGE' => { 'SIZE' => File.size(path) } }.to_json]
  end
end

helpers do
  def session
    { :csrftoken => params[:csrftoken] }
  end

  def authorized?
    true
  end

  def build_conf_locals
    $conf[:locals] = 'as from the main page'
  end
end

before do
  halt 401, 'csrftoken' unless params[:csrftoken] || request.path == '/'
  @SunstoneServer = SunstoneServer.new
end

ARGV.drop(2).each { |file| require file }

get('/') { 'login_form' }
get('/vnc') { $conf[:locals] || halt(500) }

post '/upload_chunk' do
  path = File.join(Dir.tmpdir, params[:resumableIdentifier])
  File.open(path, File.exist?(path) ? 'r+' : 'w') do |file|
    file.seek((params[:resumableChunkNumber].to_i - 1) * params[:resumableChunkSize].to_i)
    file.write(params[:file][:tempfile].read)
  end
  ''
end

post('/upload') { @SunstoneServer.upload(params[:img], File.join(Dir.tmpdir, params[:tempfile])) }
post('/support/request/:id/upload') { File.size(File.join(Dir.tmpdir, params[:tempfile])).to_s }
