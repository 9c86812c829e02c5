# frozen_string_literal: true

# Written by nebula.ha.backup (docs/upstream.md, defect 28).
require 'fileutils'

require_relative 'nebula_nbd_reader'
require_relative 'nebula_qcow2_writer'

# Stages a disk's data as a qcow2 file, in time and space that do not depend on the disk's virtual size.
class NebulaSparseCopy

    CLUSTER = NebulaQcow2Writer::CLUSTER
    CLUSTERS_PER_READ = 32
    READS_AHEAD = 8
    WATCH_S = 2

    # Stage an image that is not in use.
    def self.copy_file(path, format, target)
        new(target).run('qemu-img', 'map', '--output=json', '-f', format, path) do |copy|
            NebulaNbdReader.serve(path, format) {|disk| copy.write(disk) }
        end
    end

    # Stage a disk that libvirt's backup job exports.
    def self.copy_export(socket, name, target)
        new(target).run('qemu-img', 'map', '--output=json', '-f', 'raw', "nbd+unix:///#{name}?socket=#{socket}") do |copy|
            NebulaNbdReader.connect(socket, name) {|disk| copy.write(disk) }
        end
    end

    def initialize(target)
        @target = target
        @directory = File.dirname(target)
        @ranges = []
        @done = 0
    end

    # Get the extents from `rbd diff` or `qemu-img map`, and yield to a block that calls `write`. A failure leaves no file.
    def run(*lister)
        File.open(@target, 'wb') do |file|
            @file = file
            @file.sync = true
            watched do
                list_extents(lister)
                yield self
            end
        end
        report_progress
        complete = true
    ensure
        FileUtils.rm_f(@target) unless complete
    end

    # Copy the clusters that differ from those of `base`, or else from zeros.
    def write(disk, base = nil)
        image = NebulaQcow2Writer.new(@file, disk.size, @ranges)
        each_read([disk, base].compact) do |first, data, old|
            clusters = (0...data.bytesize).step(CLUSTER).filter_map do |offset|
                content = data.byteslice(offset, CLUSTER)
                [first + (offset / CLUSTER), content] if content != (old&.byteslice(offset, CLUSTER) || NebulaQcow2Writer::ZEROS)
            end
            image.append(clusters)
            @done += data.bytesize
            # Ruby's garbage collector would let these buffers pile up.
            [data, old, *clusters.map(&:last)].compact.each(&:clear)
        end
        image.finish
        raise "qemu-img finds errors in #{@target}" unless system('qemu-img', 'check', '-q', '-f', 'qcow2', @target)
    end

    private

    # The list can be long, so its JSON objects are read one by one.
    def list_extents(command)
        IO.popen(command, :in => File::NULL) do |list|
            list.each_line('}') do |extent|
                next if !extent.include?('{') || extent.match?(/"zero": *true/)

                add_extent(Integer(extent[/"start": *(\d+)/, 1] || extent[/"offset": *(\d+)/, 1]),
                           Integer(extent[/"length": *(\d+)/, 1]))
            end
        rescue StandardError, SystemExit
            Process.kill(:KILL, list.pid)
            raise
        end
        raise "#{command.first} cannot list the disk's data" unless Process.last_status.success?

        @ranges = @ranges.sort_by(&:begin).each_with_object([]) {|range, merged| merge(merged, range) }
        @total = @ranges.sum(&:size) * CLUSTER
    end

    def add_extent(offset, length)
        merge(@ranges, (offset / CLUSTER)..((offset + length - 1) / CLUSTER)) if length.positive?
    end

    def merge(ranges, range)
        last = ranges.last
        return ranges << range unless last && range.begin.between?(last.begin, last.end + 1)

        ranges[-1] = last.begin..[last.end, range.end].max
    end

    # Yield the first cluster of each piece and its data on each disk, while later pieces are being read.
    def each_read(disks)
        pending = []
        complete = -> { pending.shift.then {|first| yield first, *disks.map {|disk| disk.take(first * CLUSTER) } } }
        @ranges.each do |range|
            range.step(CLUSTERS_PER_READ) do |first|
                disks.each {|disk| disk.request(first * CLUSTER, [CLUSTERS_PER_READ, range.end + 1 - first].min * CLUSTER) }
                pending << first
                complete.call if pending.size == READS_AHEAD
            end
        end
        complete.call until pending.empty?
    end

    # A thread watches the copy, so that it can also stop one whose storage hangs.
    def watched
        copier = Thread.current
        # Running VMs may have their disks in the same file system.
        reserve = count_free_blocks / 10
        watcher = Thread.new do
            loop do
                sleep WATCH_S
                # After a cancellation, OpenNebula only ends the driver on the front-end, and removes the staged files.
                raise 'The backup was cancelled' unless File.exist?(@target)
                raise "Too little space is left in #{@directory}" if count_free_blocks < reserve

                report_progress if @total
            end
        rescue StandardError => e
            copier.raise(e)
        end
        yield
    ensure
        watcher&.kill&.join
    end

    def count_free_blocks
        Integer(IO.popen(['stat', '--file-system', '--format=%a', @directory], &:read))
    end

    # The backup service reads this file (progress.py).
    def report_progress
        File.write("#{@directory}/progress.#{File.basename(@target)}", "#{@done} #{@total}\n")
    end

end
