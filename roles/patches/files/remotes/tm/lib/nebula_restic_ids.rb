# frozen_string_literal: true

# Written by nebula.ha (docs/upstream.md, defect 76).
# OpenNebula keeps eight digits of a snapshot's ID. In a repository of many VMs, these can also match another VM's snapshot.
require 'json'

module NebulaResticIds

    # The IDs with which a command begins, quoted or not.
    IDS = /\A(?:snapshots|dump|forget)\K(?: '?\h{8}'?(?= |\z))+/.freeze
    # `stat` cuts the scheme from the string that REXML keeps as the image's PATH.
    URL = %r{\A(?:restic\S*://)?\d+/\S+/(\d+)/backup/[^/]+\z}.freeze

    def restic(command, options = {})
        return super unless IDS.match?(command) && backed_up_vm

        super(command.sub(IDS) {|ids| ids.gsub(/\h{8}/) {|id| full_id(id) } }, options)
    end

    private

    # The downloader has no image, only its URL as an argument.
    def backed_up_vm
        safe_get('IMAGE/VMS/ID', nil) || [safe_get('IMAGE/PATH', nil), ARGV[0]].grep(URL).first&.slice(URL, 1)
    end

    # A snapshot that is gone gets a name that matches none, or a repeated deletion would hit the other VM's.
    def full_id(short)
        own = list_snapshots.select do |snapshot|
            snapshot['id'].start_with?(short) && Array(snapshot['tags']).grep(/\Aone-\d+\z/).all?("one-#{backed_up_vm.to_i}")
        end
        return "#{short}-of-vm-#{backed_up_vm.to_i}" if own.empty?

        own.one? ? own.first['id'] : short
    end

    def list_snapshots
        @list_snapshots ||= begin
            result = run_action('list_snapshots', "#{resticenv_sh}\n#{restic('snapshots', 'no-lock' => nil, 'json' => nil)}\n")
            raise StandardError, "Cannot list the snapshots: #{result.stderr}" unless result.code.zero?

            JSON.parse(result.stdout) || []
        end
    end

end

Restic.prepend(NebulaResticIds)
