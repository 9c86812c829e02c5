# frozen_string_literal: true

# Written by nebula.ha.backup (docs/upstream.md, defect 28).
require 'socket'
require 'tmpdir'

# Reads a disk from one of QEMU's NBD servers, with the protocol's fixed newstyle handshake and simple replies.
class NebulaNbdReader

    FIXED_NEWSTYLE_NO_ZEROES = 3
    OPTION_EXPORT_NAME = 1
    REQUEST_MAGIC = 0x25609513
    REPLY_MAGIC = 0x67446698
    EXIT_TIMEOUT_S = 30

    attr_reader :size

    # Yield a reader for an export of a running server.
    def self.connect(path, export)
        UNIXSocket.open(path.to_s) {|socket| yield new(socket, export) }
    end

    # Yield a reader for an image. qemu-nbd inherits its socket, and ends when this process disconnects or dies.
    def self.serve(image, format)
        server = nil
        socket = Dir.mktmpdir do |directory|
            UNIXServer.open("#{directory}/nbd") do |listener|
                server = spawn('sh', '-c', 'LISTEN_PID=$$ LISTEN_FDS=1 exec qemu-nbd --read-only "$@"', 'sh',
                               "--format=#{format}", image, 3 => listener, :in => File::NULL)
                UNIXSocket.new(listener.path)
            end
        end
        yield new(socket, '')
    ensure
        socket&.close
        # A killed client of Ceph delays the operations on its image for 30 s, so only a hanging server is killed.
        Process.kill(:KILL, server) if server && !Process.detach(server).join(EXIT_TIMEOUT_S)
    end

    def initialize(socket, export)
        @socket = socket
        @lengths = {}
        @replies = {}
        raise 'The NBD server sent an unknown greeting' unless receive(18).start_with?('NBDMAGICIHAVEOPT')

        socket.write([FIXED_NEWSTYLE_NO_ZEROES, 'IHAVEOPT', OPTION_EXPORT_NAME, export.bytesize, export].pack('Na8NNa*'))
        @size = receive(10).unpack1('Q>')
    end

    # Begin a read, which `take` completes. The offset identifies the request.
    def request(offset, length)
        @lengths[offset] = length
        inside = count_inside(offset)
        return @replies[offset] = ''.b if inside.zero?

        @socket.write([REQUEST_MAGIC, 0, 0, offset, offset, inside].pack('NnnQ>Q>N'))
    end

    # Return the requested data, with zeros beyond the end of the disk.
    def take(offset)
        receive_reply until @replies.key?(offset)
        data = @replies.delete(offset)
        data << ("\0" * (@lengths.delete(offset) - data.bytesize))
    end

    private

    def count_inside(offset)
        (@size - offset).clamp(0, @lengths.fetch(offset))
    end

    def receive_reply
        magic, error, offset = receive(16).unpack('NNQ>')
        raise 'The NBD server sent an unknown reply' unless magic == REPLY_MAGIC
        raise SystemCallError.new("cannot read the disk at byte #{offset}", error) unless error.zero?

        @replies[offset] = receive(count_inside(offset))
    end

    def receive(length)
        data = @socket.read(length)
        raise 'The NBD server closed the connection' unless data&.bytesize == length

        data
    end

end
