# frozen_string_literal: true

# Written by nebula.ha.backup (docs/upstream.md, defect 29).
# Before a full backup, OpenNebula has libvirt delete the first disk's bitmaps from all disks, under the current VM's
# name. That fails for a disk that was attached later, or that another VM has used. This removes what each disk has.
require 'json'
require 'shellwords'

module NebulaStaleBitmaps

    OWN = /\Aone-\d+-\d+\z/.freeze

    def clean_checkpoints(disk_ids, all = false)
        return super unless all && @inc_mode == :cbt

        checkpoints.each {|id| cmd("#{virsh} checkpoint-delete --metadata", "#{@dom} one-#{@vid}-#{id}") }
        ask_qemu('query-named-block-nodes', :flat => true).reject {|node| node['ro'] }.each do |node|
            node.fetch('dirty-bitmaps', []).map {|bitmap| bitmap['name'] }.grep(OWN).each do |name|
                ask_qemu('block-dirty-bitmap-remove', :node => node['node-name'], :name => name)
            end
        end
    end

    private

    def ask_qemu(command, arguments)
        request = { :execute => command, :arguments => arguments }.to_json
        response = JSON.parse(cmd("#{virsh} qemu-monitor-command", "#{@dom} #{request.shellescape}"))
        response.fetch('return') { raise "#{command} failed: #{response.dig('error', 'desc')}" }
    end

end

KVMDomain.prepend(NebulaStaleBitmaps)
