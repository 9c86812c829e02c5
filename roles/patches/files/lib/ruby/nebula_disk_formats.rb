# frozen_string_literal: true

# Written by nebula.ha.patches (docs/upstream.md, disk_formats).
# Gives a VM's transfer and migration scripts the recorded formats of its disks, and the qemu-img that applies them.
require 'open3'
require_relative 'nebula_api'

module NebulaDiskFormats

    BIN = '/var/lib/one/remotes/nebula_bin'

    # Returns pairs of FILE=FORMAT, for each disk and its image. QEMU opens a disk with its DRIVER, or else as raw.
    def self.describe(vm)
        pairs = vm.get_elements('TEMPLATE/DISK').flat_map do |disk|
            names = ["disk.#{disk.text('DISK_ID').to_i}", File.basename(disk.text('SOURCE').to_s)]
            names.map {|name| "#{name}=#{disk.text('DRIVER')}" }
        end
        pairs += vm.get_elements('TEMPLATE/CONTEXT/DISK_ID').map {|id| "disk.#{id.text.to_i}=raw" }
        pairs.grep(/\A[\w.-]+=\w*\z/).join(',')
    end

    # Without an answer, only an action that needs a format fails.
    def self.fetch(id)
        vm = NebulaApi.fetch(['vm.info', id.to_i, false])
        vm ? describe(vm) : ''
    rescue RuntimeError
        ''
    end

    # The commands that this thread starts in the block get the formats.
    def self.provide(formats)
        outer = Thread.current[:nebula_formats]
        Thread.current[:nebula_formats] = formats
        yield
    ensure
        Thread.current[:nebula_formats] = outer
    end

    # The drivers start local commands and SSH sessions through this method, and have no parameter for the environment.
    module Commands

        def popen3(*command, &block)
            formats = Thread.current[:nebula_formats]
            return super unless formats

            given = command.first.is_a?(Hash) ? command.shift : {}
            super({ 'NEBULA_FORMATS' => formats, 'NEBULA_BIN' => BIN, 'PATH' => "#{BIN}:#{ENV.fetch('PATH')}" }.merge(given), *command, &block)
        end

    end

    module Transfers

        def do_transfer_action(id, *)
            NebulaDiskFormats.provide(NebulaDiskFormats.fetch(id)) { super }
        end

    end

    # No other script of the VM driver gives a disk to qemu-img.
    module Migrations

        def run(*)
            return super unless @main_action == :migrate

            NebulaDiskFormats.provide(NebulaDiskFormats.describe(@xml_data.elements['VM'])) { super }
        end

    end

end

Open3.singleton_class.prepend(NebulaDiskFormats::Commands)
