# frozen_string_literal: true

# Written by nebula.ha.patches (docs/upstream.md, defect 39).
# `onevm save` and `oneimage restore` copy a VM's attributes into a template, including restricted ones. If oned refuses
# that template, it is sent again without those that only describe the original VM or come from its networks.
# `onevm save` also creates its template only at the end.
require 'opennebula'
require 'opennebula/template'

module NebulaSavedTemplates

    WIRING = %w[
        MAC BRIDGE BRIDGE_TYPE VN_MAD PHYDEV TARGET SCRIPT MTU VLAN_ID OUTER_VLAN_ID VLAN_TAGGED_ID VLAN_DEV CVLANS QINQ_TYPE
        VXLAN_MODE VXLAN_TEP VXLAN_MC CONF BRIDGE_CONF OVS_BRIDGE_CONF IP_LINK_CONF FILTER FILTER_IP_SPOOFING FILTER_MAC_SPOOFING
        TRUST SPOOFCHK INBOUND_AVG_BW INBOUND_PEAK_BW INBOUND_PEAK_KB OUTBOUND_AVG_BW OUTBOUND_PEAK_BW OUTBOUND_PEAK_KB
    ].freeze
    DROPPED = [
        *%w[NEBULA_HA_PRIORITY NEBULA_HA_DESIRED NEBULA_HA_IMPORT NEBULA_HA_DRILL NEBULA_HA_RESTORED_FROM OS/KERNEL OS/INITRD],
        *%w[DISK/SOURCE DISK/DISK_TYPE DISK/TM_MAD DISK/CLONE_TARGET DISK/LN_TARGET HYPERV_OPTIONS SPICE_OPTIONS],
        *%w[NIC NIC_DEFAULT NIC_ALIAS PCI].product(WIRING).map {|path| path.join('/') }
    ].freeze
    # Both commands quote every value that can contain a separator. For oned, a backslash escapes only a quote.
    VALUE = /"(?:\\"|[^"])*+"|[^\s,\[\]"]*/m.freeze
    PAIR = /(\w+)\s*=\s*(#{VALUE})/.freeze
    ATTRIBUTE = /(\w+)\s*=\s*(?:\[((?:"(?:\\"|[^"])*+"|[^\]"])*)\]|#{VALUE})/m.freeze
    # A NIC that needs no NETWORK_ID.
    NAMES_NETWORK = /\bNETWORK_(UID=|UNAME=|MODE="auto")/i.freeze

    # `onevm save` waits for each disk's copy by an event that only the leader's host gets. Elsewhere it looks every two
    # minutes, which is longer than a browser waits, and it never gives up on a terminated VM.
    module Polling

        PAUSE_S = 2

        def wait_state2(state, lcm_state, *)
            loop do
                # First, because a follower may not yet know that the copy has begun.
                sleep PAUSE_S
                result = info
                return result if OpenNebula.is_error?(result)
                return true if [state_str, lcm_state_str] == [state, lcm_state]
                return OpenNebula::Error.new('The VM was terminated.') if state_str == 'DONE'
            end
        end

    end

    # `onevm save` clones the VM's template first, and gives it the new disks last. In between, the clone names the
    # original images, so a save that is interrupted must not leave it. A draft takes its place until then.
    class Draft

        attr_reader :id

        def initialize(source, name, client)
            @source = source
            @name = name
            @client = client
        end

        # Returns an error that the clone would meet, before any disk is copied.
        def check
            own = OpenNebula::TemplatePool.new(@client, OpenNebula::Pool::INFO_MINE)
            error = [@source.info, own.info].find {|result| OpenNebula.is_error?(result) }
            error || (OpenNebula::Error.new("You already have a template #{@name}.") if own.any? {|one| one.name == @name })
        end

        def update(text, append)
            result = @source.info
            return result if OpenNebula.is_error?(result)

            text = NebulaSavedTemplates.without_inherited(text, @source)
            text = NebulaSavedTemplates.with_valid_boot_order(text, @source)
            Thread.handle_interrupt(SignalException => :never) do
                result = @source.clone(@name)
                next result if OpenNebula.is_error?(result)

                @id = result
                template.update(text, append)
            end
        end

        def delete
            template.delete if @id
        end

        private

        def template
            OpenNebula::Template.new_with_id(@id, @client)
        end

        # Makes a save's clone a draft.
        module Machine

            def save_as_template(*)
                Thread.current[:nebula_draft] = true
                result = super
                result.is_a?(Draft) ? result.id : result
            ensure
                Thread.current[:nebula_draft] = nil
            end

        end

        # The command takes a draft for the clone's ID.
        module Lookup

            def new_with_id(id, *)
                id.is_a?(Draft) ? id : super
            end

        end

    end

    # Adjusts a VM that is about to be saved.
    module Saving

        def extend_object(machine)
            super
            # With only a network's name, oned would seek it among the networks of whoever uses the template.
            machine.singleton_class::REMOVE_VNET_ATTRS.delete('NETWORK_ID')
            machine.singleton_class.prepend(Draft::Machine)
            machine.extend(Polling)
        end

    end

    # Returns a template without the attributes for whose path, value and enclosing vector the block is true.
    def self.reject(text)
        text.gsub(ATTRIBUTE) do |attribute|
            name, vector = Regexp.last_match.captures
            next yield(name) ? '' : attribute unless vector

            pairs = vector.scan(PAIR).reject {|key, value| yield("#{name}/#{key}", value, vector) }
            pairs.empty? ? '' : "#{name}=[#{pairs.map {|pair| pair.join('=') }.join(',')}]"
        end
    end

    # `onevm save` updates a clone of the VM's template. Wiring that the clone lacks comes from the VM's networks. oned
    # accepts it from an administrator, but then lets no user choose another network.
    def self.without_inherited(text, clone)
        reject(text) do |path, value, vector|
            next NAMES_NETWORK.match?(vector) if path == 'NIC/NETWORK_ID'

            path.start_with?('NIC/') && DROPPED.include?(path) &&
                Array(clone.retrieve_elements("TEMPLATE/#{path}")).none? {|own| value == %("#{own}") }
        end
    end

    # The clone's boot order may name a device that the VM no longer has, such as its installer's CD. oned would accept
    # that template, but create no VM from it.
    def self.with_valid_boot_order(text, clone)
        names = text.scan(ATTRIBUTE).map(&:first)
        order = clone['TEMPLATE/OS/BOOT'].to_s.split(',')
        valid = order.select {|device| device[/\d+/].to_i < names.count(device.upcase[/[A-Z]+/]) }
        return text if valid == order

        os = clone.template_like_str('TEMPLATE', true, 'OS').gsub(PAIR) do |pair|
            pair.start_with?('BOOT=') ? %(BOOT="#{valid.join(',')}") : pair
        end
        "#{os}\n#{text}"
    end

    def clone(name, *)
        return super unless Thread.current[:nebula_draft]

        Thread.current[:nebula_draft] = nil
        draft = Draft.new(self, name, @client)
        draft.check || draft
    end

    [:allocate, :update].each do |action|
        define_method(action) do |text = nil, *options|
            result = super(text, *options)
            refused = text && OpenNebula.is_error?(result) && result.message.include?('restricted attribute')
            refused ? super(NebulaSavedTemplates.reject(text) {|path, _value| DROPPED.include?(path) }, *options) : result
        end
    end

end

OpenNebula::Template.prepend(NebulaSavedTemplates)
OpenNebula::Template.singleton_class.prepend(NebulaSavedTemplates::Draft::Lookup)
OpenNebula::VirtualMachineExt.singleton_class.prepend(NebulaSavedTemplates::Saving) if defined?(OpenNebula::VirtualMachineExt)
