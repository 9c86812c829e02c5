# frozen_string_literal: true

# Written by nebula.ha.patches (docs/upstream.md, domain_guard).
# oned writes a VM's attributes into libvirt's XML without escaping them. A VM does not start if one of them has markup.
require 'rexml/document'

module NebulaDomainGuard

    # What LibVirtDriverKVM.cc of 7.4.0 writes outside of CDATA, except for attributes that are XML on purpose, which are restricted.
    WRITTEN = %r{\A(
        VCPU\w*|MEMORY_(MAX|SLOTS)|CONTEXT/(TARGET|DRIVER)|GRAPHICS/(TYPE|LISTEN|PORT|PASSWD|KEYMAP)|
        (CPU_MODEL|FEATURES|INPUT|IOMMU|MEMORY_ENCRYPTION|NUMA_NODE|TOPOLOGY|TPM|VIDEO)/\w+|
        OS/(ARCH|MACHINE|FIRMWARE\w*|SD_DISK_BUS)|
        DISK/(TARGET|DRIVER|CACHE|IO|IOTHREAD|DISCARD|SOURCE|SERIAL|ORDER|POOL_NAME|MOUNT_TAG|(CEPH|GLUSTER|ISCSI|LUKS|SHEEPDOG|VIRTIO)_\w+)|
        NIC/(NIC_ID|BRIDGE|MAC|TARGET|SCRIPT|MODEL|IP|VROUTER_IP|FILTER|ORDER|VIRTIO_QUEUES|(IN|OUT)BOUND_\w+)|
        PCI/((VM_)?(DOMAIN|BUS|SLOT|FUNCTION)|VM_BUS_INDEX|UUID|NUMA_NODE|ACPI_NODES|IOMMU\w*)
    )\z}x.freeze
    # oned encloses values in single quotes. libvirt accepts no honest value with these characters.
    MARKUP = /[<']/.freeze
    # The KVM driver also uses the UUID in a path, as root.
    UUID = /\A[\h\s-]*\z/.freeze

    # Returns why the VM in a driver message must not start, or nil.
    def self.error(message)
        message.each_element('VM/TEMPLATE/*') do |attribute|
            items = attribute.children.grep(REXML::Element).map {|item| ["#{attribute.name}/#{item.name}", item] }
            [[attribute.name, attribute], *items].each do |path, item|
                value = item.texts.map(&:value).join
                return 'OS/UUID must be a UUID.' if path == 'OS/UUID' && !UUID.match?(value)
                return "#{path} must not contain a single quote or a less-than sign." if WRITTEN.match?(path) && MARKUP.match?(value)
            end
        end
        nil
    end

    def deploy(id, message)
        error = NebulaDomainGuard.error(decode(message))
        error ? send_message('DEPLOY', 'FAILURE', id, error) : super
    end

end

ExecDriver.prepend(NebulaDomainGuard)
