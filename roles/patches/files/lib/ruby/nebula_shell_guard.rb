# frozen_string_literal: true

# Written by nebula.ha.patches (docs/upstream.md, defect 42).
# The VM and network drivers paste a VM's attributes into shell commands. They get a copy of its record without shell
# syntax, so that no stop, failover or deletion has to be refused.
require 'rexml/document'
require 'securerandom'

module NebulaShellGuard

    # Shell syntax, and a word that a command would take for an option.
    SYNTAX = /[!"\#$&'()*;<>?\\^`{|}~]|(?<!\S)-(?=[-a-z])/i.freeze
    # Free text that no driver passes to a shell, and that hooks read.
    TEXT = %r{\A/(CONTEXT/(?!TARGET\z)\w+|NIC(_ALIAS)?/NETWORK)\z}.freeze
    # These store the record, which a restore needs unchanged. Exec is checked instead.
    UNFILTERED = [:deploy, :backup, :backup_cancel, :exec].freeze

    # Takes and returns a driver message, which is XML in Base64.
    def self.filter(message)
        root = REXML::Document.new(message.unpack1('m')).root
        root.each_element('VM/TEMPLATE') {|template| clean(template, '') }
        [root.to_s].pack('m0')
    end

    def self.clean(element, path)
        element.children.grep(REXML::Element).each {|child| clean(child, "#{path}/#{child.name}") }
        return if TEXT.match?(path)

        element.texts.each do |text|
            value = text.value.gsub(/[[:cntrl:]]/, ' ').gsub(SYNTAX, '_')
            text.replace_with(REXML::CData.new(value)) unless value == text.value
        end
    end

    (VirtualMachineDriver::ACTION.keys - UNFILTERED).each do |action|
        next unless ExecDriver.method_defined?(action, false)

        define_method(action) {|id, message| super(id, NebulaShellGuard.filter(message)) }
    end

    # A command for the guest must not be altered. The driver encloses it in single quotes, and appends the input as it is.
    def exec(id, message)
        record = decode(message)
        command, input = ['COMMAND', 'STDIN'].map {|name| record.text("VM/TEMPLATE/QEMU_GA_EXEC/#{name}").to_s }
        return super if !command.match?(/['\n]/) && input.match?(%r{\A[A-Za-z0-9+/=]*\z})

        send_message('EXEC', 'FAILURE', id, 'The command must be one line without single quotes, and its input one line of Base64.')
    end

    # The steps of a deployment, which include the network driver.
    module Steps

        def initialize(driver, id, action, message)
            super(driver, id, action, action == :deploy ? NebulaShellGuard.filter(message) : message)
        end

    end

    # The drivers send records to a node in a here-document, which a line "EOT" in any attribute would end.
    module Stream

        START = "cat << 'EOT' | "
        FINISH = "\nEOT\n"

        def run(command, stdin = nil, *options)
            return super unless command.start_with?(START) && stdin&.end_with?(FINISH)

            mark = "EOT#{SecureRandom.hex}"
            super(command.sub('EOT', mark), "#{stdin.delete_suffix(FINISH)}\n#{mark}\n", *options)
        end

    end

end

ExecDriver.prepend(NebulaShellGuard)
VmmAction.prepend(NebulaShellGuard::Steps)
SshStreamCommand.prepend(NebulaShellGuard::Stream)
