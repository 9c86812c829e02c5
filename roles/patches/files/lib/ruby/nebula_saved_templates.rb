# frozen_string_literal: true

# Written by nebula.ha.patches (docs/upstream.md, defect 39).
# `onevm save` and `oneimage restore` copy a VM's attributes into a template, including restricted ones. If oned refuses
# that template, it is sent again without those that only describe the original VM or come from its networks.
require 'opennebula'
require 'opennebula/template'

module NebulaSavedTemplates

    WIRING = %w[
        MAC BRIDGE BRIDGE_TYPE VN_MAD PHYDEV TARGET SCRIPT MTU VLAN_ID OUTER_VLAN_ID VLAN_TAGGED_ID VLAN_DEV CVLANS QINQ_TYPE
        VXLAN_MODE VXLAN_TEP VXLAN_MC CONF BRIDGE_CONF OVS_BRIDGE_CONF IP_LINK_CONF FILTER FILTER_IP_SPOOFING FILTER_MAC_SPOOFING
        TRUST SPOOFCHK
    ].freeze
    DROPPED = [
        *%w[NEBULA_HA_PRIORITY NEBULA_HA_DESIRED NEBULA_HA_IMPORT NEBULA_HA_DRILL NEBULA_HA_RESTORED_FROM OS/KERNEL OS/INITRD],
        *%w[DISK/SOURCE DISK/DISK_TYPE DISK/TM_MAD DISK/CLONE_TARGET DISK/LN_TARGET],
        *%w[NIC NIC_DEFAULT NIC_ALIAS PCI].product(WIRING).map {|path| path.join('/') }
    ].freeze
    # Both commands quote every value that can contain a separator.
    VALUE = /"(?:\\.|[^"\\])*"|[^\s,\[\]"]*/m.freeze
    PAIR = /(\w+)\s*=\s*(#{VALUE})/.freeze
    ATTRIBUTE = /(\w+)\s*=\s*(?:\[((?:"(?:\\.|[^"\\])*"|[^\]"])*)\]|#{VALUE})/m.freeze

    def self.clean(text)
        text.gsub(ATTRIBUTE) do |attribute|
            name, vector = Regexp.last_match.captures
            next DROPPED.include?(name) ? '' : attribute unless vector

            pairs = vector.scan(PAIR).reject {|key, _value| DROPPED.include?("#{name}/#{key}") }
            pairs.empty? ? '' : "#{name}=[#{pairs.map {|pair| pair.join('=') }.join(',')}]"
        end
    end

    [:allocate, :update].each do |action|
        define_method(action) do |text = nil, *options|
            result = super(text, *options)
            refused = text && OpenNebula.is_error?(result) && result.message.include?('restricted attribute')
            refused ? super(NebulaSavedTemplates.clean(text), *options) : result
        end
    end

end

OpenNebula::Template.prepend(NebulaSavedTemplates)
