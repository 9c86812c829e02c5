# SPDX-License-Identifier: Apache-2.0
# Written by nebula.ha.sunstone: an uploaded file becomes an image whole, or not at all.
#
# Sunstone loads this by its setting :routes:, after its filter for session and token and before its own routes of the same paths.

require 'digest'
require 'fileutils'
require 'json'
require 'securerandom'
require 'socket'
require 'tempfile'
require 'tmpdir'

# A file that comes in pieces, several at once. Each is written to its place, and noted once it is there.
class NebulaUpload
  # Bytes that stay free: the database of a front-end may lie on the same disk.
  SPARE = 2**30
  # After a power cut a note may be there whose piece is not, so pieces count until the next boot.
  BOOT = File.read('/proc/sys/kernel/random/boot_id')

  # Browsers make the identifier of size and name, which two users' files may share.
  def initialize(login, identifier)
    name = Digest::SHA256.hexdigest([BOOT, login, identifier].join("\n"))
    @data = File.join(Dir.tmpdir, "#{name}.data")
    @notes = File.join(Dir.tmpdir, "#{name}.notes")
  end

  def add(piece, start, total)
    # Others upload, too: what was free at the first piece may be taken
    return forget unless (File.exist?(@data) ? piece.size : total) + SPARE <= NebulaUpload.room

    File.open(@data, File::RDWR | File::CREAT | File::BINARY, 0o600) do |file|
      file.seek(start)
      IO.copy_stream(piece, file)
    end
    File.write(@notes, "#{start} #{piece.size} #{total}\n", mode: 'a', perm: 0o600)
  rescue Errno::ENOSPC, Errno::EDQUOT
    forget
  end

  # The path of the whole file, under a name to which no late piece is written; nil if anything is missing.
  def take
    notes = File.exist?(@notes) ? File.readlines(@notes).map { |line| line.split.map(&:to_i) } : []
    reached = notes.sort.reduce(0) { |sum, (start, size, _)| start > sum ? sum : [sum, start + size].max }
    return unless notes.any? && notes.all? { |note| note.last == reached } && File.size?(@data) == reached

    File.join(Dir.tmpdir, SecureRandom.hex(16)).tap { |path| File.rename(@data, path) }
  ensure
    forget
  end

  def forget
    FileUtils.rm_f([@data, @notes])
  end

  def self.room
    IO.popen(['df', '--output=avail', '--block-size=1', Dir.tmpdir], &:readlines).last.to_i
  end
end

# OpenNebula copies a file with the server that leads. When that one is lost, the next leader deletes the image (role leader_services), and it
# is made anew of the same file.
class NebulaImage
  LOOK_S = 2

  # A user's client, and one that may ask for the zone's term.
  def initialize(client, server_client, template, path)
    @client = client
    @server_client = server_client
    @template = JSON.parse(template)
    @template['image']['PATH'] = path
  end

  # The image once it is no longer locked, or OpenNebula's error.
  def make
    loop do
      began = term
      image = OpenNebulaJSON::ImageJSON.new(OpenNebula::Image.build_xml, @client)
      error = image.create(@template.to_json) || copied(image)
      return error || image unless deleted?(error) && term != began
    end
  end

  private

  # Nothing, or what was said instead of a state. Without a leader nobody answers for a while.
  def copied(image)
    loop do
      # Also the first time: a follower may be asked, which has the image a moment later than the leader
      sleep LOOK_S
      error = image.info
      unknown = OpenNebula.is_error?(error) && error.errno == OpenNebula::Error::EXML_RPC_CALL
      return error unless unknown || (error.nil? && image.state_str.start_with?('LOCKED'))
    end
  end

  def deleted?(error)
    OpenNebula.is_error?(error) && error.errno == OpenNebula::Error::ENO_EXISTS
  end

  def term
    @server_client.call('zone.raftstatus').to_s[%r{<TERM>(\d+)</TERM>}, 1]
  end
end

helpers do
  def nebula_refuse(status, text)
    halt status, { :error => { :message => text } }.to_json
  end

  # What the page sent as pieces, or a sentence that it shows.
  def nebula_uploaded
    path = NebulaUpload.new(session[:csrftoken], params[:tempfile]).take
    path || nebula_refuse(500, "No image was made, because the web machine #{Socket.gethostname} has not got the whole file: it was " \
      'started anew or took over from another one meanwhile, or the file is too large for it ' \
      "(#{NebulaUpload.room >> 20} MiB free in #{Dir.tmpdir}, of which 1024 stay free). Upload the file again.")
  end
end

# The page waits for ever after a piece that is refused, and says nothing. So one without room is taken and dropped, and /upload tells.
post '/upload_chunk' do
  piece = params[:file][:tempfile] if params[:file].is_a?(Hash)
  numbers = %w[ChunkNumber ChunkSize CurrentChunkSize TotalSize].map { |name| params["resumable#{name}"].to_i }
  number, usual, size, total = numbers
  start = (number - 1) * usual
  unless numbers.all?(&:positive?) && start + size <= total && piece && piece.size == size
    nebula_refuse(400, 'This is no piece of a file: its numbers and its size do not fit each other.')
  end
  NebulaUpload.new(session[:csrftoken], params[:resumableIdentifier]).add(piece, start, total)
  ''
ensure
  # Also one that was refused: Rack leaves its file to the garbage collector
  piece.close! if piece.is_a?(Tempfile)
end

post '/upload' do
  path = nebula_uploaded
  begin
    clients = [session[:user], nil].map { |user| $cloud_auth.client(user, session[:active_zone_endpoint]) }
    image = NebulaImage.new(*clients, params[:img], path).make
    halt 500, image.to_json if OpenNebula.is_error?(image)
    if image.state_str == 'ERROR'
      nebula_refuse(500, "OpenNebula could not copy the file into image #{image.id}: #{image['TEMPLATE/ERROR']}")
    end
    [201, image.to_json]
  ensure
    FileUtils.rm_f(path)
  end
end

# Files for OpenNebula's support come in pieces, too. Its route looks for them under the identifier.
before '/support/request/:id/upload' do
  nebula_refuse(400, 'The name of the file has characters that none can have here.') unless params[:tempfile].to_s.match?(/\A[\w-]+\z/)
  File.rename(nebula_uploaded, File.join(Dir.tmpdir, params[:tempfile]))
end
