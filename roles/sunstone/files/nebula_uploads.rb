# SPDX-License-Identifier: Apache-2.0
# Written by nebula.ha.sunstone: creates an image only from a complete upload.
#
# Loaded through Sunstone's :routes: setting, after its session and CSRF filter and before its own routes for the same paths.

require 'digest'
require 'fileutils'
require 'json'
require 'securerandom'
require 'socket'
require 'tempfile'
require 'tmpdir'

# A file uploaded in concurrent chunks. Each chunk is written at its offset, then recorded in an index file.
class NebulaUpload
  # The limit of the reserve on a file system other than the system's, as in the datastore guard's workspace.py.
  MAX_RESERVE = 10 * 2**30
  # After a power failure, the index may list chunks that were never flushed, so an upload is valid for one boot only.
  BOOT_ID = File.read('/proc/sys/kernel/random/boot_id')

  # Browsers derive the identifier from the file's size and name, so it is not unique between users.
  def initialize(login, identifier)
    name = Digest::SHA256.hexdigest([BOOT_ID, login, identifier].join("\n"))
    @data = File.join(Dir.tmpdir, "#{name}.data")
    @index = File.join(Dir.tmpdir, "#{name}.notes")
  end

  def add(chunk, start, total)
    # Check for every chunk, because concurrent uploads use the same free space.
    return discard unless (File.exist?(@data) ? chunk.size : total) <= NebulaUpload.spare_bytes

    File.open(@data, File::RDWR | File::CREAT | File::BINARY, 0o600) do |file|
      file.seek(start)
      IO.copy_stream(chunk, file)
    end
    File.write(@index, "#{start} #{chunk.size} #{total}\n", mode: 'a', perm: 0o600)
  rescue Errno::ENOSPC, Errno::EDQUOT
    discard
  end

  # Renames the complete file, so that no late chunk can modify it, and returns its path. Returns nil if a chunk is missing.
  def assemble
    entries = File.exist?(@index) ? File.readlines(@index).map { |line| line.split.map(&:to_i) } : []
    covered = entries.sort.reduce(0) { |sum, (start, size, _)| start > sum ? sum : [sum, start + size].max }
    return unless entries.any? && entries.all? { |entry| entry.last == covered } && File.size?(@data) == covered

    # Longer than FireEdge's names, whose files the datastore guard deletes after one copy.
    File.join(Dir.tmpdir, SecureRandom.hex(20)).tap { |path| File.rename(@data, path) }
  ensure
    discard
  end

  def discard
    FileUtils.rm_f([@data, @index])
  end

  # Returns the used and the free bytes.
  def self.usage
    IO.popen(['df', '--output=used,avail', '--block-size=1', Dir.tmpdir], &:readlines).last.split.map(&:to_i)
  end

  # A tenth stays free, because a database or a Ceph monitor may be on the same disk.
  def self.spare_bytes
    used, free = usage
    reserve = (used + free) / 10
    reserve = [reserve, MAX_RESERVE].min unless File.stat(Dir.tmpdir).dev == File.stat('/var/lib').dev
    [free - reserve, 0].max
  end
end

# An image created from an uploaded file. If the leader fails during the copy, the next leader deletes the image (role leader_services),
# and it is created again from the same file.
class NebulaImage
  POLL_S = 2

  # `client` acts as the user. `server_client` is allowed to read the zone's Raft term.
  def initialize(client, server_client, template, path)
    @client = client
    @server_client = server_client
    @template = JSON.parse(template)
    @template['image']['PATH'] = path
  end

  # Returns the image once it is unlocked, or OpenNebula's error.
  def create
    loop do
      first_term = term
      image = OpenNebulaJSON::ImageJSON.new(OpenNebula::Image.build_xml, @client)
      error = image.create(@template.to_json) || wait_for_copy(image)
      return error || image unless deleted?(error) && term != first_term
    end
  end

  private

  # Returns nil once the image is unlocked, or OpenNebula's error. Retries connection errors, which occur during an election.
  def wait_for_copy(image)
    loop do
      # Sleep before the first poll too, because a follower may not have replicated the image yet.
      sleep POLL_S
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

  # Returns the path of the assembled upload, or halts with an error for the user.
  def nebula_uploaded
    path = NebulaUpload.new(session[:csrftoken], params[:tempfile]).assemble
    path || nebula_refuse(500, "No image was created, because the upload on #{Socket.gethostname} is incomplete. The web host restarted " \
      'or took over from another one during the upload, or the file is too large ' \
      "(#{Dir.tmpdir} can spare #{NebulaUpload.spare_bytes >> 20} MiB). Upload the file again.")
  end
end

# The client hangs silently after a rejected chunk. If the disk is full, the chunk is accepted and dropped, and /upload reports the error.
post '/upload_chunk' do
  chunk = params[:file][:tempfile] if params[:file].is_a?(Hash)
  numbers = %w[ChunkNumber ChunkSize CurrentChunkSize TotalSize].map { |name| params["resumable#{name}"].to_i }
  number, chunk_size, size, total = numbers
  start = (number - 1) * chunk_size
  unless numbers.all?(&:positive?) && start + size <= total && chunk && chunk.size == size
    nebula_refuse(400, 'Invalid upload chunk: its number and sizes are inconsistent.')
  end
  NebulaUpload.new(session[:csrftoken], params[:resumableIdentifier]).add(chunk, start, total)
  ''
ensure
  # Delete rejected chunks too, because Rack leaves their files to the garbage collector.
  chunk.close! if chunk.is_a?(Tempfile)
end

post '/upload' do
  path = nebula_uploaded
  begin
    clients = [session[:user], nil].map { |user| $cloud_auth.client(user, session[:active_zone_endpoint]) }
    image = NebulaImage.new(*clients, params[:img], path).create
    halt 500, image.to_json if OpenNebula.is_error?(image)
    if image.state_str == 'ERROR'
      nebula_refuse(500, "OpenNebula could not copy the file into image #{image.id}: #{image['TEMPLATE/ERROR']}")
    end
    [201, image.to_json]
  ensure
    FileUtils.rm_f(path)
  end
end

# Support attachments are also uploaded in chunks. Sunstone's route expects the file under its identifier.
before '/support/request/:id/upload' do
  nebula_refuse(400, 'The file name contains invalid characters.') unless params[:tempfile].to_s.match?(/\A[\w-]+\z/)
  File.rename(nebula_uploaded, File.join(Dir.tmpdir, params[:tempfile]))
end
